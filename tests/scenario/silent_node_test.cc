// An SQL server gets no packets from one data node, which serves all others.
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
