// A node group that holds only copies of fully replicated tables is lost (meta::DropCopies).
#include <catch2/catch.hpp>

#include "findings_of.h"
#include "prober.h"
#include "sim/keeper.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

// Group 0 has the fully replicated table `t` and the ordinary table `u`. Group 1 is new. Both are written durably.
struct SpareGroup {
  ClusterRun run;
  Rows rows{run};
  Keeper keeper;
  std::optional<Prober> prober;

  explicit SpareGroup(std::uint32_t seed)
      : run(seed, {.spares = 2,
                   .workers = static_cast<std::uint8_t>(1 + seed / 2 % 2),
                   .parameters = "StartPartialTimeout=3000\n"}),
        keeper(rows, seed, 1, 300, 4, 5 * kMillisecond) {
    rows.durable = true;
    REQUIRE((run.cluster.start(kStartLimit) && run.create_table("u")));
    std::string definition = TestTable::definition("t");
    REQUIRE(run.ask("ndb create table", {}, definition.insert(1, R"("fully_replicated":true,)")).ok());
    REQUIRE(run.table.find(*run.cluster.newest(), "t"));
    run.world.start(run.cluster.add_client(keeper, kClientLimit));
    run.world.start(run.cluster.add_client(prober.emplace(run, "u"), Prober::kDeadline));
    prober->durable = true;
    run.world.run_for(kSecond);
    REQUIRE(run.ask("ndb create nodegroup", {{"nodes", "3 4"}}).ok());
  }
  sim::ProcessId node(NodeId id) const { return run.cluster.data()[id - 1u]; }
  std::size_t copies() const { return run.cluster.newest()->table("t")->copies.size(); }
  void begin_copying() { REQUIRE(run.ask("ndb start reorg", {{"table", "t"}}).ok()); }
  void await_job() {
    REQUIRE(run.world.run_until([&] { return run.cluster.newest()->current_job() == nullptr; }, 30 * kSecond));
  }
  bool both_are_written_within(Time limit) {
    return run.world.run_until(
        [this, t = rows.acked + 20, u = prober->written + 5] { return rows.acked > t && prober->written > u; }, limit);
  }
  void finish() {
    run.calm([&] { return keeper.is_idle(); });
    check_rows(run, rows);
    const auto c = run.cluster.newest();
    for (const TableId copy : c->table("t")->copies)
      CHECK(run.cluster.check_rows(c->table(copy)->name) == run.cluster.check_rows("t"));
    CHECK(c->tables.size() == 2 + copies());
    CHECK(run.world.failure() == "");
  }
};

}  // namespace

TEST_CASE("lost copies: the cluster goes on without their group, whenever it is lost, and the group can return") {
  const std::uint32_t seed = GENERATE(range(0u, 8u));
  CAPTURE(seed);
  SpareGroup s(seed);
  s.begin_copying();
  if (seed < 3) s.await_job();
  s.run.world.run_for(static_cast<Time>(s.run.prng.below(150)) * kMillisecond);
  for (const NodeId id : {NodeId{3}, NodeId{4}}) s.run.world.kill(s.node(id), seed % 2 == 0);
  const bool at_once = seed % 3 == 0;
  if (!at_once) {
    CHECK(s.both_are_written_within(8 * kSecond));
    s.await_job();
    CHECK_THAT(findings_of(s.run),
               Catch::Contains("warning: node group 1 has no running member") && !Catch::Contains("critical"));
  }
  for (const NodeId id : {NodeId{3}, NodeId{4}}) s.run.world.start(s.node(id));
  REQUIRE(s.run.cluster.await_health(20 * kSecond));
  s.await_job();
  CHECK(s.copies() == 1);
  CHECK_THAT(findings_of(s.run), Catch::Contains("node group 1 has no copy of the fully replicated table 't'"));
  s.begin_copying();
  s.await_job();
  CHECK(s.copies() == 2);
  CHECK(s.run.cluster.restarts() == 0);
  s.finish();
}

TEST_CASE("lost copies: their group can be dropped") {
  SpareGroup s(1);
  s.begin_copying();
  s.await_job();
  for (const NodeId id : {NodeId{3}, NodeId{4}}) s.run.world.kill(s.node(id), false);
  REQUIRE(s.both_are_written_within(8 * kSecond));
  CHECK(s.run.ask("ndb drop nodegroup", {{"group", "1"}}).ok());
  for (const NodeId id : {NodeId{3}, NodeId{4}}) s.run.world.start(s.node(id));
  s.finish();
}

TEST_CASE("lost copies: they outlast a loss of the whole cluster, unless their group is late") {
  const std::uint32_t seed = GENERATE(range(0u, 4u));
  const bool late = seed == 3;
  CAPTURE(seed);
  SpareGroup s(seed);
  s.begin_copying();
  s.await_job();
  for (NodeId id = 4; id >= 1; id--) {
    s.run.world.kill(s.node(id), seed % 2 == 0);
    s.run.world.run_for(seed == 2 ? 0 : 20 * kMillisecond);
  }
  s.run.world.run_for(5 * kSecond);
  for (NodeId id = 1, last = late ? 2 : 4; id <= last; id++) s.run.world.start(s.node(id));
  CHECK(s.both_are_written_within(20 * kSecond));
  CHECK(s.run.cluster.restarts() == 1);
  for (const sim::ProcessId p : s.run.cluster.data()) s.run.world.start(p);
  s.finish();
  CHECK(s.copies() == (late ? 1 : 2));
}
