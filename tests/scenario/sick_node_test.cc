// What `ndb-mgm check` says about a data node that keeps failing, in a simulated cluster.
#include <catch2/catch.hpp>

#include "findings_of.h"

using namespace ndb;
using namespace ndb::simtest;
using Catch::Matchers::Contains;

namespace {

void await_whole_cluster(ClusterRun& run) {
  REQUIRE(run.world.run_until([&] { return run.cluster.healthy(); }, kRecoveryLimit));
  run.world.run_for(2 * kSecond);  // for the votes
}

void replace_management_server(ClusterRun& run) {
  run.cluster.make_server_forget(0, sim::Cluster::Forgets::by_loss, "");
  run.world.start(run.cluster.management().front());
  await_whole_cluster(run);
}

}  // namespace

TEST_CASE("sick nodes: crashes are counted however soon the node returns, and outlive the management server") {
  ClusterRun run(1, {});
  REQUIRE(run.begin());
  const sim::ProcessId node = run.cluster.data()[1];
  for (const Time away : {Time{0}, kSecond, 10 * kSecond}) {
    await_whole_cluster(run);
    CHECK_THAT(findings_of(run), !Contains("keeps"));
    run.world.kill(node, false);
    run.world.run_for(away);
    run.world.start(node);
    run.world.run_for(kSecond);
  }
  await_whole_cluster(run);
  CHECK_THAT(findings_of(run), Contains("warning: node 2 keeps failing: it has crashed 3 times in the last"));

  replace_management_server(run);
  CHECK_THAT(findings_of(run), Contains("warning: node 2 keeps failing") && !Contains("node 1"));
}

TEST_CASE("sick nodes: planned restarts are no crashes") {
  ClusterRun run(1, {});
  REQUIRE(run.begin());
  for (int i = 0; i < 3; i++) {
    await_whole_cluster(run);
    REQUIRE(run.ask("ndb restart node", {{"nodes", "2"}}).ok());
    REQUIRE(run.world.run_until([&] { return !run.cluster.serves(2); }, kRecoveryLimit));
  }
  await_whole_cluster(run);
  CHECK(run.cluster.newest()->node(2)->outages.empty());
}

TEST_CASE("sick nodes: a node that is declared dead again and again is named") {
  ClusterRun run(1, {});
  REQUIRE(run.begin());
  for (int i = 0; i < 3; i++) {
    await_whole_cluster(run);
    run.world.pause(run.cluster.data()[1]);
    REQUIRE(run.world.run_until([&] { return !run.cluster.serves(2); }, kRecoveryLimit));
    run.world.resume(run.cluster.data()[1]);
  }
  await_whole_cluster(run);
  CHECK_THAT(findings_of(run), Contains("node 2 keeps failing: it has stalled or been cut off 3 times"));
}

TEST_CASE("sick nodes: stalls within the lease are named until they have ceased") {
  ClusterRun run(1, {.parameters = "HeartbeatIntervalDbDb=1500\n"});
  REQUIRE(run.begin());
  for (int i = 0; i < 5; i++) {
    await_whole_cluster(run);
    CHECK_THAT(findings_of(run), !Contains("keeps"));
    run.world.pause(run.cluster.data()[1]);
    run.world.run_for(1500 * kMillisecond);
    run.world.resume(run.cluster.data()[1]);
  }
  await_whole_cluster(run);
  CHECK(run.cluster.newest()->node(2)->outages.empty());
  CHECK_THAT(findings_of(run), Contains("warning: node 2 keeps stalling: it has stood still 5 times"));

  run.world.kill(run.cluster.management().front(), false);
  run.world.start(run.cluster.management().front());
  await_whole_cluster(run);
  CHECK_THAT(findings_of(run), Contains("node 2 keeps stalling"));

  run.world.run_for(wire::kStallsRemembered);
  CHECK_THAT(findings_of(run), !Contains("keeps"));
}
