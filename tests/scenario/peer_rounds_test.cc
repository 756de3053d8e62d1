// Durable commits that the data nodes acknowledge among themselves, and the restarts that have to find them.
#include <catch2/catch.hpp>

#include "probe_hits.h"
#include "sim/keeper.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

struct PeerTraffic {
  PeerTraffic(std::uint64_t seed, const sim::ClusterSettings& settings)
      : run(seed, settings), keeper(rows, seed, 1, 200, 4, 2 * kMillisecond) {
    rows.durable = true;
    REQUIRE(run.begin());
    run.world.start(run.cluster.add_client(keeper, kClientLimit));
    REQUIRE(commits(100));
  }
  bool commits(std::uint64_t count) {
    return run.world.run_until([this, enough = rows.acked + count] { return rows.acked >= enough; }, kRecoveryLimit);
  }
  // No majority can record an epoch from now on.
  void hang_metadata_logs(bool hang) {
    for (const auto& processes : {run.cluster.management(), run.cluster.data()}) {
      for (const sim::ProcessId p : processes) run.cluster.hang_disks(p, hang ? sim::Cluster::kLogDisk : 0);
    }
  }
  // Leaves acknowledged commits behind the recorded epoch.
  void crash_ahead_of_the_record(bool power) {
    hang_metadata_logs(true);
    REQUIRE(commits(12));
    for (const auto& processes : {run.cluster.management(), run.cluster.data()}) {
      for (const sim::ProcessId p : processes) run.world.kill(p, power);
    }
    hang_metadata_logs(false);
    for (const sim::ProcessId p : run.cluster.management()) run.world.start(p);
  }
  void damage_last_sync(NodeId id) {
    sim::MemoryDisk& disk = run.cluster.redo_disk(id, 0);
    disk.damage_redo(disk.list().noted_end - 1);
  }
  void finish() {
    run.calm([&] { return keeper.is_idle(); });
    check_rows(run, rows);
    CHECK(run.world.failure() == "");
  }

  ClusterRun run;
  Rows rows{run};
  Keeper keeper;
};

// Writes or reads row 1 without waiting for a disk, and can then ask a node to store what it has seen.
class Errand : public sim::Actor {
 public:
  static constexpr std::uint64_t kValue = 7;
  Errand(ClusterRun& run, wire::Op op) : run_(run), op_(op) {
    run_.world.start(run_.cluster.add_client(*this, kClientLimit));
    REQUIRE(await_answer() == Error::ok);
  }

  // It asks again until the node decides.
  Error ask_to_store(NodeId node) {
    asked_ = node;
    answer_.reset();
    return await_answer();
  }

  Time act(Time now, client::ClientMachine& m) override {
    if (!has_begun_ && m.catalog() && m.catalog()->table(run_.table.id()) != nullptr) begin(m);
    if (asked_ != 0 && !answer_) ask(m);
    return now + kMillisecond;
  }
  void answered(Time, const client::RequestResult& r, client::ClientMachine& m) override {
    answer_ = r.error;
    view_ = m.catalog()->view;
    m.release(r.handle);
  }
  void lost() override {}

 private:
  Error await_answer() {
    REQUIRE(run_.world.run_until([this] { return answer_.has_value(); }, kRecoveryLimit));
    return answer_.value_or(Error::internal);
  }
  void begin(client::ClientMachine& m) {
    has_begun_ = true;
    const client::Handle h = m.open(1);
    op_ == wire::Op::read ? run_.table.add(m, h, op_, 1) : run_.table.put(m, h, op_, 1, kValue);
    m.send(h, wire::kCommit);
  }
  void ask(client::ClientMachine& m) {
    if (call_ == 0) {
      Writer body;
      body.u64(view_);
      call_ = m.calls().start({asked_, 0, wire::Type::store_epoch, std::string(body.view())});
    } else if (m.calls().answered(call_)) {
      const Error error = m.calls().take(std::exchange(call_, 0)).error();
      if (error == Error::ok || error == Error::outcome_unknown) answer_ = error;
    }
  }

  ClusterRun& run_;
  wire::Op op_;
  NodeId asked_ = 0;
  View view_ = 0;
  client::CallId call_ = 0;
  bool has_begun_ = false;
  std::optional<Error> answer_;
};

TEST_CASE("peer rounds: any node stores the commits that a client has seen, but not across a restart") {
  const std::uint64_t seed = GENERATE(range<std::uint64_t>(0, 8));
  CAPTURE(seed);
  ClusterRun run(seed + 1, {.groups = 2, .workers = static_cast<std::uint8_t>(1 + seed / 4), .epoch_ms = 32000});
  REQUIRE(run.begin());
  const auto asked = static_cast<NodeId>(1 + seed % 4);
  Errand writer(run, wire::Op::write);
  Errand witness(run, wire::Op::read);
  REQUIRE(witness.ask_to_store(asked) == Error::ok);
  for (const sim::ProcessId p : run.cluster.data()) run.world.kill(p, true);
  for (const sim::ProcessId p : run.cluster.data()) run.world.start(p);
  CHECK(witness.ask_to_store(asked) == Error::outcome_unknown);
  run.calm([] { return true; });
  Rows rows{run};
  rows.may_be[1] = {Errand::kValue};
  check_rows(run, rows);
  CHECK(run.world.failure() == "");
}

TEST_CASE("peer rounds: a restart finds the commits that the metadata log has never heard of") {
  const std::uint64_t seed = GENERATE(range<std::uint64_t>(1, 7));
  CAPTURE(seed);
  const std::uint64_t hubs = hits_of("node.hub_of_peers"), adopted = hits_of("meta.restart_at_stored_epoch");
  const auto groups = static_cast<std::uint32_t>(1 + seed % 3);
  PeerTraffic t(seed, {.groups = groups, .workers = static_cast<std::uint8_t>(1 + seed % 2)});
  t.crash_ahead_of_the_record(true);
  for (const sim::ProcessId p : t.run.cluster.data()) t.run.world.start(p);
  CHECK(t.commits(20));
  t.finish();
  CHECK(hits_of("meta.restart_at_stored_epoch") > adopted);
  CHECK((hits_of("node.hub_of_peers") > hubs) == (groups == 3));
}

TEST_CASE("peer rounds: one member of each group has every acknowledged commit") {
  const std::uint64_t seed = GENERATE(range<std::uint64_t>(0, 4));
  CAPTURE(seed);
  PeerTraffic t(
      seed + 1,
      {.management = 3, .groups = 2, .parameters = "StartPartialTimeout=1000\nStartPartitionedTimeout=1000\n"});
  t.crash_ahead_of_the_record(true);
  t.run.world.start(t.run.cluster.data()[seed % 2]);
  t.run.world.start(t.run.cluster.data()[2 + seed / 2]);
  CHECK(t.commits(20));
  t.run.world.start(t.run.cluster.data()[1 - seed % 2]);
  t.run.world.start(t.run.cluster.data()[3 - seed / 2]);
  t.finish();
}

TEST_CASE("peer rounds: a member whose last sync is damaged does not take the cluster back") {
  const std::uint64_t noticed = hits_of("txn.log_ends_too_early");  // unless a later block reveals the damage
  for (std::uint64_t seed = 1; seed <= 6; seed++) {
    CAPTURE(seed);
    PeerTraffic t(seed, {.management = 3, .parameters = "StartPartialTimeout=1000\nStartPartitionedTimeout=1000\n"});
    t.crash_ahead_of_the_record(false);
    t.damage_last_sync(1);
    t.run.world.start(t.run.cluster.data()[0]);
    t.run.world.run_for(10 * kSecond);
    CHECK_FALSE(t.run.cluster.serves(1));
    t.run.world.start(t.run.cluster.data()[1]);
    CHECK(t.commits(20));
    t.finish();
  }
  CHECK(hits_of("txn.log_ends_too_early") > noticed);
}

}  // namespace
