// Replicas come and go at the worst moments.
#include <catch2/catch.hpp>
#include <string>

#include "control/member_changes.h"
#include "sim/follower.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

struct ChangingGroup {
  ClusterRun run;
  Rows rows;
  Keeper keeper;

  static sim::ClusterSettings shape(std::uint32_t groups, std::uint32_t replicas, std::uint32_t redo_file_kib) {
    return {.replicas = replicas, .groups = groups, .spares = 1, .redo_files = 3, .redo_file_kib = redo_file_kib};
  }
  ChangingGroup(int seed, std::uint32_t groups, std::uint32_t replicas, std::uint32_t redo_file_kib = 2048)
      : run(static_cast<std::uint64_t>(seed), shape(groups, replicas, redo_file_kib)),
        rows(run),
        keeper(rows, run.prng.next(), 1, 600, 8, kMillisecond) {
    rows.durable = rows.noting = true;
    REQUIRE(run.begin());
    run.world.start(run.cluster.add_client(keeper, kClientLimit));
    run.world.run_for(300 * kMillisecond);
  }
  meta::Node node(NodeId id) const { return *run.cluster.newest()->node(id); }
  sim::ProcessId process(NodeId id) const { return run.cluster.data()[id - 1U]; }
  void order(const char* command, GroupId group, NodeId id) {
    const text::Answer answer = run.ask(command, {{"group", std::to_string(group)}, {"node", std::to_string(id)}});
    INFO(answer.value("result"));
    REQUIRE(answer.value("changed") == "1");
  }
  void add(GroupId group, NodeId id) {
    order("ndb add member", group, id);
    REQUIRE(run.world.run_until([&] { return node(id).group == group && run.cluster.serves(id); }, kRecoveryLimit));
  }
  void await_removal(NodeId id) {
    REQUIRE(run.world.run_until([&] { return node(id).removed; }, kRecoveryLimit));
  }
  void finish() {
    run.calm([&] { return keeper.is_idle(); });
    check_rows(run, rows);
    CHECK(run.world.failure() == "");
  }
};

}  // namespace

TEST_CASE("a replica that has just moved survives a power failure on its own") {
  ChangingGroup g(GENERATE(1, 2, 3), 1, 1, 64);
  g.rows.data_bytes = 1200;  // more than the redo log holds, so the fill skips checkpoints
  g.run.world.run_for(2 * kSecond);
  g.add(0, 2);
  g.order("ndb remove member", 0, 1);
  g.await_removal(1);
  for (const NodeId id : {NodeId{1}, NodeId{2}}) g.run.world.kill(g.process(id), true);
  g.run.world.start(g.process(2));
  CHECK(g.run.world.run_until([&] { return g.run.cluster.restarts() == 1; }, kRecoveryLimit));
  g.run.world.start(g.process(1));
  g.finish();
}

TEST_CASE("a node that moves to another group brings neither its rows nor its changes along") {
  ChangingGroup g(GENERATE(1, 2), 2, 2);
  Follower follower(g.rows, 1, false);
  g.order("ndb remove member", 0, 2);
  g.await_removal(2);
  g.add(1, 2);
  for (const NodeId id : {NodeId{3}, NodeId{4}}) {
    g.order("ndb remove member", 1, id);
    g.await_removal(id);
  }
  for (const sim::ProcessId p : g.run.cluster.data()) g.run.world.kill(p, true);
  for (const sim::ProcessId p : g.run.cluster.data()) g.run.world.start(p);
  g.run.world.start(g.run.cluster.add_client(follower, kClientLimit));
  g.finish();
  CHECK(follower.check().ends_with("changes followed"));
  CHECK(g.run.world.failure() == "");
}

TEST_CASE("a node that founds a group at once does not repeat the last changes of its former group") {
  ChangingGroup g(GENERATE(1, 2, 3), 1, 1);
  g.rows.durable = false;  // otherwise the writer hurries the epochs
  Follower follower(g.rows, 1, false);
  g.add(0, 2);
  g.order("ndb remove member", 0, 1);
  g.await_removal(1);
  REQUIRE(g.run.ask("ndb create nodegroup", {{"nodes", "1"}}).ok());
  REQUIRE(g.run.ask("ndb create table", {}, TestTable::definition("u")).ok());
  g.run.world.start(g.run.cluster.add_client(follower, kClientLimit));
  g.finish();
  CHECK(follower.check().ends_with("changes followed"));
  CHECK(g.run.world.failure() == "");
}

TEST_CASE("a feed that keeps up delays no removal, whatever the clocks of the nodes show") {
  ChangingGroup g(GENERATE(range(1, 7)), 1, 2);
  Follower follower(g.rows, 1, false);
  follower.pauses = false;
  g.run.world.start(g.run.cluster.add_client(follower, kClientLimit));
  g.run.world.run_for(kSecond);
  g.order("ndb remove member", 0, 2);
  CHECK(g.run.world.run_until([&] { return g.node(2).removed; }, 4 * kSecond));
  g.finish();
  CHECK(follower.check().ends_with("changes followed"));
}

TEST_CASE("a removal waits for a feed that has stalled, whatever the clocks of the nodes show") {
  ChangingGroup g(GENERATE(range(1, 7)), 1, 2);
  Follower follower(g.rows, 1, false);
  follower.pauses = false;
  g.run.world.start(g.run.cluster.add_client(follower, kClientLimit));
  g.run.world.run_for(kSecond);
  follower.stalled = true;
  g.order("ndb remove member", 0, 2);
  CHECK_FALSE(g.run.world.run_until([&] { return g.node(2).removed; }, 3 * kSecond));
  follower.stalled = false;
  g.await_removal(2);
  g.finish();
}

TEST_CASE("a change whose node stays away is undone") {
  ChangingGroup g(1, 1, 2);
  g.run.quiet = true;
  const bool adds = GENERATE(true, false);
  // A joining node may be silent for as long as its link seems to be up.
  const Time patience = control::MemberChanges::kPatience + (adds ? limits::kJoiningPatience : 0) + 5 * kSecond;
  const NodeId lost = adds ? 3 : 2;
  const auto has_begun = [&] { return !g.run.cluster.newest()->group(0)->passages.empty(); };
  sim::Order order;
  order.command = adds ? "ndb add member" : "ndb remove member";
  order.keys = {{"group", "0"}, {"node", adds ? "3" : "1"}};
  order.done = [](const text::Answer&) {};
  g.run.cluster.op().order(order);
  REQUIRE(g.run.world.run_until(has_begun, kSecond));
  g.run.world.kill(g.process(lost), true);
  REQUIRE(g.run.world.run_until([&] { return !has_begun(); }, patience));
  CHECK(g.run.cluster.newest()->group(0)->members == std::vector<NodeId>{1, 2});
  g.run.world.start(g.process(lost));
  g.finish();
}

TEST_CASE("removed nodes give up their votes, so all of them can be switched off at once") {
  ChangingGroup g(GENERATE(1, 2), 1, 4);
  g.run.quiet = true;
  for (const NodeId id : {NodeId{2}, NodeId{3}, NodeId{4}}) g.order("ndb remove member", 0, id);
  for (const NodeId id : {NodeId{2}, NodeId{3}, NodeId{4}}) g.await_removal(id);
  g.run.world.run_for(2 * kSecond);
  for (const NodeId id : {NodeId{2}, NodeId{3}, NodeId{4}}) g.run.world.kill(g.process(id), true);
  g.run.world.run_for(2 * kSecond);
  g.add(0, 5);
}
