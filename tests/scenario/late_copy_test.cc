// Rows of a reorganisation that are delayed on a broken link.
#include <catch2/catch.hpp>

#include "sim/cluster_run.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

// Carries out one operation on each of some rows, repeating it until it commits. Every transaction first reads a row
// of node 2, which therefore coordinates it.
class Sweeper : public sim::Actor {
 public:
  static constexpr std::uint64_t kRows = 40;
  explicit Sweeper(ClusterRun& run) : run_(run) {
    for (; meta::bucket_of(run.table.hash(run.table.key(anchor_))) % 4 != 1; anchor_++) {
    }
  }
  void sweep(wire::Op op, std::uint64_t rows) {
    op_ = op;
    for (std::uint64_t id = 0; id < rows; id++) waiting_.push_back(id);
    left = rows;
  }
  std::uint64_t left = 0;

  Time act(Time now, client::ClientMachine& m) override {
    for (; m.catalog() && m.catalog()->table("t") != nullptr && !waiting_.empty(); waiting_.pop_back()) {
      const client::Handle h = m.open(waiting_.back());
      run_.table.add(m, h, wire::Op::read, anchor_);
      if (op_ == wire::Op::remove) run_.table.add(m, h, op_, waiting_.back());
      if (op_ != wire::Op::remove) run_.table.put(m, h, op_, waiting_.back(), 1);
      m.send(h, wire::kCommit | wire::kKeepGoing);
    }
    return now + kMillisecond;
  }
  void answered(Time, const client::RequestResult& r, client::ClientMachine& m) override {
    const bool done = r.state == wire::TxnState::committed && !is_temporary(r.error);
    if (done) left--;
    if (!done) waiting_.push_back(r.tag);
    m.release(r.handle);
  }
  void lost() override {}

 private:
  ClusterRun& run_;
  std::uint64_t anchor_ = kRows;
  wire::Op op_ = wire::Op::read;
  std::vector<std::uint64_t> waiting_;
};

}  // namespace

// The seed decides whether the broken link delivers the batch, and whether it does so before the next link is made.
TEST_CASE("a copy that is delayed on a broken link brings no removed row back") {
  const std::uint32_t seed = GENERATE(range(0u, 16u));
  CAPTURE(seed);
  ClusterRun run(seed, {.spares = 2});
  REQUIRE((run.begin() && run.ask("ndb create nodegroup", {{"nodes", "3 4"}}).ok()));
  Sweeper sweeper(run);
  run.world.start(run.cluster.add_client(sweeper, kClientLimit));
  sweeper.sweep(wire::Op::insert, Sweeper::kRows);
  REQUIRE(run.world.run_until([&] { return sweeper.left == 0; }, 10 * kSecond));

  sim::Network& network = run.world.network();
  const sim::ProcessId sender = run.cluster.data()[0], receiver = run.cluster.data()[2];
  network.on_send = [&](sim::ProcessId from, sim::ProcessId to, std::uint16_t type) {
    const bool batch = from == sender && to == receiver && type == static_cast<std::uint16_t>(wire::Type::move_rows);
    if (batch && !network.is_cut(from, to)) network.cut(from, to);
  };
  run.cluster.op().order({"ndb start reorg", {{"table", "t"}}, {}, true, [](const text::Answer&) {}, {}});
  REQUIRE(run.world.run_until([&] { return network.is_cut(sender, receiver); }, 10 * kSecond));
  network.on_send = nullptr;
  network.break_links(sender, receiver, 1.0);           // only the sender notices
  sweeper.sweep(wire::Op::remove, Sweeper::kRows / 2);  // the others keep the job in its phase
  run.world.run_for(500 * kMillisecond);
  network.heal(sender, receiver);

  run.calm([&] { return sweeper.left == 0 && run.cluster.newest()->current_job() == nullptr; });
  CHECK(run.cluster.newest()->jobs.at(1).detail == "");
  CHECK(run.cluster.check_rows("t") == Sweeper::kRows / 2);
  CHECK(run.world.failure() == "");
}
