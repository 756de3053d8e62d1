// A reorganisation beside transactions that keep many rows locked for seconds.
#include <catch2/catch.hpp>

#include "sim/cluster_run.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

constexpr Time kHeld = 3 * kSecond;

// Writes some rows, holds their locks for three seconds, commits, and begins again.
class Holder final : public sim::Actor {
 public:
  Holder(ClusterRun& run, std::uint64_t first) : run_(run), first_(first) {}

  Time act(Time now, client::ClientMachine& m) override {
    if (!m.catalog() || !m.catalog()->table(run_.table.id())) return now + 10 * kMillisecond;
    if (handle_ == client::kNoHandle && !run_.quiet) {
      handle_ = m.open(0);
      for (std::uint64_t id = first_; id < first_ + 20; id++) run_.table.put(m, handle_, wire::Op::write, id, ++value_);
      m.send(handle_, 0);
      until_ = now + kHeld;
    } else if (handle_ != client::kNoHandle && open_ && (now >= until_ || run_.quiet)) {
      open_ = false;
      m.send(handle_, wire::kCommit);
    }
    return now + 20 * kMillisecond;
  }
  void answered(Time, const client::RequestResult& r, client::ClientMachine& m) override {
    open_ = r.state == wire::TxnState::open;
    if (open_) return;
    committed += r.state == wire::TxnState::committed;
    m.release(r.handle);
    handle_ = client::kNoHandle;
  }
  void lost() override {
    handle_ = client::kNoHandle;
    open_ = false;
  }
  bool is_idle() const { return handle_ == client::kNoHandle; }
  std::uint64_t committed = 0;

 private:
  ClusterRun& run_;
  std::uint64_t first_, value_ = 0;
  client::Handle handle_ = client::kNoHandle;
  bool open_ = false;
  Time until_ = 0;
};

}  // namespace

TEST_CASE("moved rows are compared while transactions hold locks on many of them") {
  sim::ClusterSettings settings;
  settings.spares = 2;
  settings.parameters = "DrainTimeout=0\n";  // so that the phase ends with the comparison
  ClusterRun run(static_cast<std::uint64_t>(GENERATE(range(1, 5))), settings);
  REQUIRE(run.begin());
  std::vector<std::unique_ptr<Holder>> holders;
  for (std::uint64_t i = 0; i < 6; i++) {  // some of them hold rows at any time
    holders.push_back(std::make_unique<Holder>(run, 100 * i));
    run.world.start(run.cluster.add_client(*holders.back(), kClientLimit));
    run.world.run_for(500 * kMillisecond);
  }
  REQUIRE(run.ask("ndb create nodegroup", {{"nodes", "3 4"}}).ok());
  REQUIRE(run.ask("ndb start reorg", {{"all", "1"}}).ok());
  Time deciding = 0;
  auto ended = [&] {
    const auto& jobs = run.cluster.newest()->jobs;
    return !jobs.empty() && !jobs.rbegin()->second.active();
  };
  for (Time t = 0; t < 120 * kSecond && !ended(); t += 10 * kMillisecond) {
    deciding += run.cluster.newest()->jobs.rbegin()->second.phase == meta::Phase::deciding ? 10 * kMillisecond : 0;
    run.world.run_for(10 * kMillisecond);
  }
  REQUIRE(ended());
  CHECK(run.cluster.newest()->jobs.rbegin()->second.state == meta::JobState::done);
  CHECK(deciding < kSecond);
  run.calm([&] { return std::all_of(holders.begin(), holders.end(), [](const auto& h) { return h->is_idle(); }); });
  for (const auto& h : holders) CHECK(h->committed >= 3);
  run.cluster.check_rows("t");
  CHECK(run.world.failure() == "");
}
