// A data node falls silent, for one SQL server or for all.
#include <catch2/catch.hpp>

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
