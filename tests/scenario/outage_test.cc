// Faults that do not heal, and orders that meet a fault.
#include <catch2/catch.hpp>

#include "sim/keeper.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

// A client writes all the time.
struct Outage {
  ClusterRun run;
  Rows rows{run};
  Keeper keeper;

  Outage(std::uint64_t seed, const sim::ClusterSettings& settings, bool durable = false)
      : run(seed, settings), keeper(rows, seed, 1, 200, 8, kMillisecond) {
    rows.durable = durable;
    REQUIRE(run.begin());
    run.world.start(run.cluster.add_client(keeper, kClientLimit));
    run.world.run_for(2 * kSecond);
  }
  sim::ProcessId node(NodeId id) const { return run.cluster.data()[id - 1u]; }
  bool writes_within(Time limit) {
    return run.world.run_until([this, enough = rows.acked + 100] { return rows.acked > enough; }, limit);
  }
  void finish() {
    run.world.network().heal_all();
    for (const sim::ProcessId p : run.cluster.data()) run.world.start(p);
    run.calm([&] { return keeper.is_idle(); });
    check_rows(run, rows);
    CHECK(run.world.failure() == "");
  }
};

}  // namespace

TEST_CASE("a member that reaches the leader but not its group is given up") {
  const std::uint32_t replicas = GENERATE(2u, 3u);
  const bool both_ways = GENERATE(true, false);
  Outage o(1, {.replicas = replicas});
  for (NodeId peer = 2; peer <= replicas; peer++) {
    o.run.world.network().cut(o.node(1), o.node(peer));
    if (both_ways) o.run.world.network().cut(o.node(peer), o.node(1));
  }
  CHECK(o.writes_within(8 * kSecond));
  CHECK(o.run.cluster.serves(1) == (replicas == 2));
  o.finish();
}

TEST_CASE("whichever data nodes lose each other, those that stay commit durably, and no group is lost", "[long]") {
  const std::vector<std::pair<NodeId, NodeId>> pairs{{1, 2}, {1, 3}, {1, 4}, {2, 3}, {2, 4}, {3, 4}};
  const unsigned cuts = GENERATE(range(1u, 64u));
  Outage o(cuts, {.groups = 2}, true);
  for (std::size_t i = 0; i < pairs.size(); i++) {
    if ((cuts >> i & 1) == 0) continue;
    o.run.world.network().cut(o.node(pairs[i].first), o.node(pairs[i].second));
    o.run.world.network().cut(o.node(pairs[i].second), o.node(pairs[i].first));
  }
  CAPTURE(cuts);
  constexpr unsigned kBetweenGroups = 0b011110;
  if ((cuts & kBetweenGroups) != kBetweenGroups) CHECK(o.writes_within(12 * kSecond));
  CHECK(o.run.cluster.restarts() == 0);
  o.finish();
}

TEST_CASE("random cuts are resolved with any number of groups, replicas and workers", "[long]") {
  const std::uint32_t seed = GENERATE(range(0u, 18u));
  const std::uint32_t groups = 2 + seed % 2, replicas = 2 + seed % 3;
  Outage o(seed, {.replicas = replicas, .groups = groups, .workers = static_cast<std::uint8_t>(1 + seed / 6)}, true);
  o.run.world.run_for(2 * kSecond);  // the nodes have heard each other
  Prng prng(seed);
  const auto any = [&] { return static_cast<NodeId>(1 + prng.next() % (groups * replicas)); };
  for (int i = 0; i < 3; i++) {  // too few to separate whole groups
    const NodeId a = any(), b = any();
    if (a == b) continue;
    o.run.world.network().cut(o.node(a), o.node(b));
    o.run.world.network().cut(o.node(b), o.node(a));
  }
  CAPTURE(seed);
  o.run.world.run_for(12 * kSecond);
  CHECK(o.writes_within(10 * kSecond));
  CHECK(o.run.cluster.restarts() == 0);
  o.finish();
}

TEST_CASE("with long leases, a cut is reported before it is resolved") {
  Outage o(1, {.groups = 2, .parameters = "HeartbeatIntervalDbDb=1500\n"}, true);
  o.run.world.run_for(3 * kSecond);  // the nodes have heard each other
  o.run.world.network().cut(o.node(3), o.node(1));
  std::string log;
  o.run.world.on_log = [&](sim::ProcessId, env::Severity, const std::string& text) { log += text + "\n"; };
  o.run.world.run_for(8 * kSecond);
  CHECK_THAT(log, Catch::Contains("node 1: it does not hear node 3"));
  CHECK(o.writes_within(22 * kSecond));
  o.finish();
}

TEST_CASE("the time that a node spent outside the groups is no silence") {
  Outage o(1, {.spares = 2, .parameters = "HeartbeatIntervalDbDb=1500\n"});
  std::string log;
  o.run.world.on_log = [&](sim::ProcessId, env::Severity, const std::string& text) { log += text + "\n"; };
  sim::Order create, drop;
  create.command = "ndb create nodegroup";
  create.keys = {{"nodes", "3 4"}};
  drop.command = "ndb drop nodegroup";
  drop.keys = {{"group", "1"}};
  for (int round = 0; round < 2; round++) {
    REQUIRE(o.run.ask(create).ok());
    o.run.world.run_for(3 * kSecond);
    REQUIRE(o.run.ask(drop).ok());
    o.run.world.run_for(6 * kSecond);
  }
  CHECK_THAT(log, !Catch::Contains("does not hear"));
}

TEST_CASE("a joining node that writers wait for is given up when it loses its group, too") {
  Outage o(1, {.groups = 2}, true);
  const auto cut = [&](NodeId a, NodeId b) {
    o.run.world.network().cut(o.node(a), o.node(b));
    o.run.world.network().cut(o.node(b), o.node(a));
  };
  cut(1, 3);
  o.run.world.run_for(15 * kSecond);
  REQUIRE_FALSE(o.run.cluster.serves(3));  // it is filled, and waits for its link
  REQUIRE(o.writes_within(kSecond * 3));
  cut(3, 4);
  CHECK(o.writes_within(12 * kSecond));
  o.finish();
}

TEST_CASE("writes go on whenever a joining node loses its primary") {
  const Time after = GENERATE(range(0, 12)) * 10 * kMillisecond;
  Outage o(static_cast<std::uint64_t>(after), {}, true);
  o.run.world.kill(o.node(2), false);
  o.run.world.run_for(kSecond);
  o.run.world.start(o.node(2));
  bool joins = false;
  o.run.world.on_log = [&](sim::ProcessId, env::Severity, const std::string& text) { joins |= text == "node 2 joins"; };
  REQUIRE(o.run.world.run_until([&] { return joins; }, 5 * kSecond));
  o.run.world.run_for(after);
  o.run.world.network().cut(o.node(1), o.node(2));
  o.run.world.network().cut(o.node(2), o.node(1));
  CAPTURE(after);
  CHECK(o.writes_within(12 * kSecond));
  o.finish();
}

TEST_CASE("after a loss of power the cluster restarts without a host that stays dead") {
  Outage o(1, {.parameters = "StartPartialTimeout=3000\nStartPartitionedTimeout=3000\n"}, true);
  const sim::ProcessId server = o.run.cluster.management()[0];
  for (const sim::ProcessId p : {server, o.node(1), o.node(2)}) o.run.world.kill(p, true);
  for (const sim::ProcessId p : {server, o.node(1)}) {
    o.run.world.network().cut(p, o.node(2));
    o.run.world.start(p);
  }
  CHECK(o.run.world.run_until([&] { return o.run.cluster.restarts() == 1; }, 20 * kSecond));
  o.finish();
}

TEST_CASE("a stop of all nodes under load loses no acknowledged change, and no node restarts") {
  const std::uint32_t seed = GENERATE(range(1u, 9u));
  Outage o(seed, {.groups = 2, .workers = static_cast<std::uint8_t>(1 + seed % 2)});
  REQUIRE(o.run.ask("ndb stop node", {{"nodes", "all"}}).ok());
  o.run.world.run_for(10 * kSecond);
  for (NodeId id = 1; id <= 4; id++) CHECK(o.run.cluster.data_node(id) == nullptr);
  o.finish();
}

TEST_CASE("an initial restart never deletes the last copy") {
  Outage o(1, {.management = 3}, true);
  CHECK_FALSE(o.run.ask("ndb restart node", {{"nodes", "1 2"}, {"initial", "1"}, {"force", "1"}}).ok());
  o.run.world.kill(o.node(2), true);  // nobody has noticed yet
  REQUIRE(o.run.ask("ndb restart node", {{"nodes", "1"}, {"initial", "1"}}).ok());
  o.run.world.run_for(10 * kSecond);
  CHECK((o.run.cluster.serves(1) && o.run.cluster.restarts() == 0));
  o.finish();
}

TEST_CASE("nor does it when the metadata log loses its majority at that moment") {
  Outage o(1, {.management = 3, .parameters = "StartPartialTimeout=3000\nStartPartitionedTimeout=3000\n"}, true);
  const auto servers = o.run.cluster.management();
  o.run.world.kill(o.node(2), true);
  REQUIRE(o.run.ask("ndb restart node", {{"nodes", "1"}, {"initial", "1"}}).ok());
  for (const sim::ProcessId p : servers) o.run.world.kill(p, true);
  o.run.world.run_for(10 * kSecond);
  for (const sim::ProcessId p : servers) o.run.world.start(p);
  CHECK(o.run.world.run_until([&] { return o.run.cluster.serves(1); }, 120 * kSecond));  // from its files alone
  o.finish();
}

TEST_CASE("not even force deletes a vote that the majority needs") {
  Outage o(1, {.management = 3});
  const auto servers = o.run.cluster.management();
  for (const std::size_t i : {1u, 2u}) o.run.world.kill(servers[i], false);
  const auto answer = o.run.ask("ndb restart node", {{"nodes", "1"}, {"initial", "1"}, {"force", "1"}});
  CHECK_THAT(answer.value("result"), Catch::Contains("would have no majority"));
  for (const std::size_t i : {1u, 2u}) o.run.world.start(servers[i]);
  o.finish();
}

TEST_CASE("management servers outlast the data nodes in a shutdown") {
  Outage o(GENERATE(1u, 2u, 3u), {.management = 3, .replicas = 1});
  o.run.world.run_for(kSecond);
  REQUIRE(o.run.ask({"stop all", {{"stop", "mgm,db"}, {"abort", "0"}}, {}, false, {}, {}}).ok());
  REQUIRE(o.run.world.run_until([&] { return o.run.cluster.data_node(1) == nullptr; }, kSecond));
  o.run.world.run_for(5 * kSecond);
  for (const sim::ProcessId p : o.run.cluster.management()) o.run.world.start(p);
  o.finish();
}

TEST_CASE("with a thousand tables, no step of a failover or a restart does too much") {
  Outage o(1, {.redo_file_kib = 4096, .parameters = "MaxNoOfTables=2000\n"});
  for (int i = 0; i < 1000; i++)
    REQUIRE(o.run.ask("ndb create table", {}, TestTable::definition("t" + std::to_string(i))).ok());
  o.run.world.kill(o.node(1), false);
  CHECK(o.writes_within(500 * kMillisecond));
  o.finish();
}

TEST_CASE("after a shutdown, a node that dies as it joins does not take the majority along") {
  ClusterRun run(GENERATE(range(1U, 9U)), {});
  REQUIRE(run.begin());
  run.world.run_for(2 * kSecond);
  REQUIRE(run.ask({"stop all", {{"stop", "mgm,db"}, {"abort", "0"}}, {}, false, {}, {}}).ok());
  const sim::ProcessId server = run.cluster.management()[0];
  REQUIRE(run.world.run_until([&] { return !run.world.running(server); }, kRecoveryLimit));
  const auto admits = [&](NodeId id) {
    run.world.start(run.cluster.data()[id - 1U]);
    const auto has_joined = [&] {
      const meta::Node* node = run.cluster.newest()->node(id);
      return node != nullptr && node->incarnation > 1;
    };
    return run.world.run_until(has_joined, kRecoveryLimit);
  };
  run.world.start(server);
  REQUIRE(admits(1));
  run.world.kill(run.cluster.data()[0], false);
  CHECK(admits(2));
}
