// Commits whose answers are lost while their rows switch to other fragments. The new fragment learns the outcomes only
// after the job's barriers, and those wait for the orphans of the very transactions that ask.
#include <catch2/catch.hpp>
#include <deque>

#include "sim/cluster_run.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

// Writes rows of its own in one request and commits in the next, again and again.
class TwoStepWriter final : public sim::Actor {
 public:
  TwoStepWriter(ClusterRun& run, std::uint64_t number) : run_(run), first_(number * kRows) {}
  bool is_idle() const { return handle_ == client::kNoHandle; }
  std::uint64_t unknown_outcomes() const { return unknown_; }
  void lost() override {}

  bool has_its_rows_in(const std::map<std::uint64_t, std::string>& rows) const {
    for (std::uint64_t id = first_; id < first_ + kRows; id++) {
      if (run_.table.value_of(rows.at(id)) != committed_) return false;
    }
    return true;
  }

  Time act(Time now, client::ClientMachine& m) override {
    if (is_idle() && !run_.quiet && m.catalog() && m.catalog()->table(run_.table.id())) {
      handle_ = m.open();
      value_++;
      for (std::uint64_t id = first_; id < first_ + kRows; id++)
        run_.table.put(m, handle_, wire::Op::write, id, value_);
      m.send(handle_, 0);
    }
    return now + kMillisecond;
  }

  void answered(Time /*now*/, const client::RequestResult& r, client::ClientMachine& m) override {
    if (r.state == wire::TxnState::open) return m.send(handle_, wire::kCommit);
    if (r.state == wire::TxnState::unknown) unknown_++;
    if (r.state == wire::TxnState::committed) committed_ = value_;
    m.release(std::exchange(handle_, client::kNoHandle));
  }

 private:
  static constexpr std::uint64_t kRows = 6;
  ClusterRun& run_;
  const std::uint64_t first_;
  client::Handle handle_ = client::kNoHandle;
  std::uint64_t value_ = 0, committed_ = 0, unknown_ = 0;
};

}  // namespace

TEST_CASE("a commit learns its outcome when a node dies after the commit point of a reorganisation") {
  const std::uint32_t seed = GENERATE(range(0u, 48u));
  CAPTURE(seed);
  ClusterRun run(seed, {.spares = 2});
  REQUIRE((run.begin() && run.ask("ndb create nodegroup", {{"nodes", "3 4"}}).ok()));
  std::deque<TwoStepWriter> writers;
  for (std::uint64_t n = 0; n < 8; n++)
    run.world.start(run.cluster.add_client(writers.emplace_back(run, n), limits::kClientDeadline));
  run.world.run_for(100 * kMillisecond);

  run.cluster.op().order({"ndb start reorg", {{"table", "t"}}, {}, true, [](const text::Answer&) {}, {}});
  const auto has_switched = [&] { return past_commit_point(run.cluster.newest()->table("t")->distribution.phase); };
  REQUIRE(run.world.run_until(has_switched, 10 * kSecond));
  const sim::ProcessId victim = run.cluster.data()[seed % 4];
  run.world.network().slow(victim, 5 * kMillisecond);  // so the barriers take a while
  run.world.run_for(static_cast<Time>(run.prng.below(40'000)) * kMicrosecond);
  run.world.kill(victim, false);
  run.world.run_for(50 * kMillisecond);
  run.quiet = true;
  const auto are_idle = [&] { return std::ranges::all_of(writers, &TwoStepWriter::is_idle); };
  REQUIRE(run.world.run_until(are_idle, limits::kClientDeadline / 3));

  run.world.start(victim);
  run.calm([&] { return run.cluster.newest()->current_job() == nullptr; });
  const auto rows = run.scan_all();
  for (const TwoStepWriter& writer : writers) CHECK((writer.unknown_outcomes() == 0 && writer.has_its_rows_in(rows)));
  CHECK(run.world.failure() == "");
}
