// A data node falls silent, for one SQL server or for all.
#include <catch2/catch.hpp>

#include "prober.h"
#include "sim/model_server.h"

using namespace ndb;
using namespace ndb::simtest;

TEST_CASE("an SQL server names a silent data node long before it gives the node up") {
  ClusterRun run(1, {.parameters = "HeartbeatIntervalDbDb=5000\n"});
  REQUIRE(run.begin());
  ServerModel model{run};
  model.has_traffic = false;
  ModelServer server(model);
  REQUIRE(run.world.run_until([&] { return server.serves(); }, kRecoveryLimit));
  const NodeId silent = GENERATE(NodeId{1}, NodeId{2});
  const sim::ProcessId node = run.cluster.data()[silent - 1U];

  run.world.network().cut(node, server.process());
  run.world.run_for(2 * kSecond);
  CHECK(server.overdue_node() == 0);
  run.world.run_for(3 * kSecond);
  CHECK(server.overdue_node() == silent);
  CHECK(server.unreachable_node() == 0);
  CHECK(run.world.run_until([&] { return server.unreachable_node() == silent; }, kRecoveryLimit));

  run.world.network().heal(node, server.process());
  CHECK(run.world.run_until([&] { return server.overdue_node() == 0 && server.serves(); }, kRecoveryLimit));
}

TEST_CASE("pauses of the leader delay the verdict on a silent node only by their own length") {
  ClusterRun run(1, {.parameters = "HeartbeatIntervalDbDb=1500\n"});
  REQUIRE(run.begin());
  run.world.run_for(10 * kSecond);
  const sim::ProcessId leader = run.cluster.management().front();
  const auto is_dead = [&] { return run.cluster.newest()->node(2)->state == meta::NodeState::down; };

  run.world.pause(run.cluster.data()[1]);
  for (int pauses = 0; pauses < 4; pauses++) {
    run.world.run_for(2 * kSecond);
    if (pauses < 2) CHECK(!is_dead());
    run.world.pause(leader);
    run.world.run_for(150 * kMillisecond);
    run.world.resume(leader);
  }
  CHECK(is_dead());
}

TEST_CASE("an SQL server waits for the verdict of a new leader, when the old one falls silent with a data node") {
  ClusterRun run(GENERATE(1U, 2U, 3U), {.groups = 2, .parameters = "HeartbeatIntervalDbDb=1500\n"});
  REQUIRE(run.begin());
  ServerModel model{run};
  model.has_traffic = false;
  ModelServer server(model);
  REQUIRE(run.world.run_until([&] { return server.serves(); }, kRecoveryLimit));
  run.world.run_for(10 * kSecond);

  run.world.pause(run.cluster.management().front());
  run.world.pause(run.cluster.data()[0]);

  CHECK(!run.world.run_until([&] { return server.unreachable_node() != 0; }, 20 * kSecond));
  CHECK(server.serves());
}

TEST_CASE("with the defaults, an SQL server works again 4 s after a host has fallen silent, or 5 s if that led") {
  const bool has_leader = GENERATE(false, true);
  ClusterRun run(GENERATE(1U, 2U, 3U), {.management = 3, .default_leases = true});
  CAPTURE(has_leader);
  REQUIRE(run.begin());
  ServerModel model{run};
  model.has_traffic = false;
  ModelServer server(model);
  Prober prober(run, "t");
  prober.durable = true;
  run.world.start(run.cluster.add_client(prober, limits::kClientDeadline));
  run.world.run_for(5 * kSecond);

  std::uint32_t manager = 0;
  while (run.cluster.server(manager)->leader().leading() != has_leader) manager++;
  run.world.pause(run.cluster.management()[manager]);
  run.world.pause(run.cluster.data()[run.cluster.newest()->sql_servers.registrar - 1U]);

  const std::uint64_t enough = prober.written + 2;
  run.world.run_for(has_leader ? 5 * kSecond : 4 * kSecond);
  CHECK(prober.written > enough);
  CHECK(server.serves());
}

TEST_CASE("an SQL server with the default lease outlasts a silent registrar with a longer one") {
  ClusterRun run(1, {.parameters = "HeartbeatIntervalDbDb=1500\n"});
  REQUIRE(run.begin());
  ServerModel model{run};
  model.has_traffic = false;
  ModelServer server(model);
  run.world.run_for(5 * kSecond);
  const meta::SqlServers before = run.cluster.newest()->sql_servers;
  REQUIRE(before.members.size() == 1);

  run.world.pause(run.cluster.data()[before.registrar - 1U]);
  run.world.run_for(8 * kSecond);
  CHECK(server.serves());
  CHECK(run.cluster.newest()->sql_servers.members.contains(before.members.begin()->first));
}

TEST_CASE("the short leases begin with feature level 13, unless the configuration names an interval") {
  const bool is_chosen = GENERATE(false, true);
  const char* parameters = is_chosen ? "HeartbeatIntervalDbDb=1500\n" : "";
  ClusterRun run(1, {.parameters = parameters, .first_level = 12, .default_leases = true});
  REQUIRE(run.begin());
  run.world.run_for(10 * kSecond);
  CHECK(run.cluster.newest()->longest_lease() == 6 * kSecond);

  REQUIRE(run.ask("ndb upgrade", {}).ok());
  run.world.run_for(10 * kSecond);
  CHECK(run.cluster.newest()->longest_lease() == (is_chosen ? 6 : 2) * kSecond);
}
