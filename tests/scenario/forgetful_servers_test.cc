// Management servers that start without their metadata log: after --initial, or because their files are lost.
#include <catch2/catch.hpp>

#include "config/image.h"
#include "sim/keeper.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

using Forgets = sim::Cluster::Forgets;

// A client writes all the time. Commits are durable if the data nodes are to be stopped.
struct Forgetful {
  ClusterRun run;
  Rows rows{run};
  Keeper keeper;
  std::uint64_t cluster_id = 0;

  Forgetful(std::uint64_t seed, const sim::ClusterSettings& settings, bool durable)
      : run(seed, with_short_epochs(settings)), keeper(rows, seed, 1, 50, 2, 50 * kMillisecond) {
    rows.durable = durable;
    REQUIRE(run.begin());
    run.world.start(run.cluster.add_client(keeper, kClientLimit));
    run.world.run_for(2 * kSecond);
    REQUIRE(rows.acked > 0);
    cluster_id = run.cluster.newest()->cluster_id;
  }
  static sim::ClusterSettings with_short_epochs(sim::ClusterSettings s) {
    s.epoch_ms = 200;
    return s;
  }
  void forget(Forgets how, const char* parameters = "MaxNoOfTables=500\n") {
    for (std::uint32_t i = 0; i < run.cluster.management().size(); i++)
      run.cluster.make_server_forget(i, how, parameters);
  }
  void kill(const std::vector<sim::ProcessId>& processes) {
    for (const sim::ProcessId p : processes) run.world.kill(p, true);
  }
  void start(const std::vector<sim::ProcessId>& processes) {
    for (const sim::ProcessId p : processes)
      run.world.after(static_cast<Time>(run.prng.below(200)) * kMillisecond, [this, p] { run.world.start(p); });
  }
  bool has_new_file() const {
    const auto c = run.cluster.newest();
    return c->cluster_id == cluster_id && c->config()->text.find("MaxNoOfTables=500") != std::string::npos;
  }
  bool writes_within(Time limit) {
    return run.world.run_until([this, enough = rows.acked + 3] { return rows.acked > enough; }, limit);
  }
  void finish() {
    CHECK(writes_within(40 * kSecond));
    check();
  }
  void check() {
    run.calm([&] { return keeper.is_idle(); });
    check_rows(run, rows);
    CHECK(run.cluster.newest()->cluster_id == cluster_id);
    CHECK(run.world.failure() == "");
  }
};

void forget_and_rejoin(std::uint64_t seed, const sim::ClusterSettings& settings, Forgets how, bool stopped) {
  CAPTURE(seed, settings.management, settings.replicas, settings.groups, how, stopped);
  Forgetful f(seed, settings, stopped);
  if (stopped) f.kill(f.run.cluster.data());
  f.forget(how);
  f.start(f.run.cluster.management());
  f.run.world.run_for(2 * kSecond);  // without data nodes, the servers begin an empty cluster
  if (stopped) f.start(f.run.cluster.data());
  CHECK(f.run.world.run_until([&] { return f.has_new_file(); }, 20 * kSecond));
  f.finish();
  CHECK(f.run.cluster.newest()->generation == 2);
  CHECK(f.run.cluster.restarts() == (stopped ? 1 : 0));
}

}  // namespace

TEST_CASE("servers without their log rejoin the cluster of the data nodes and apply their file") {
  const auto [servers, replicas] = GENERATE(table<std::uint32_t, std::uint32_t>({{1, 1}, {1, 2}, {2, 2}}));
  const Forgets how = GENERATE(Forgets::by_initial, Forgets::by_loss);
  forget_and_rejoin(1, {.management = servers, .replicas = replicas}, how, GENERATE(false, true));
}

TEST_CASE("servers without their log rejoin clusters of any shape, and the log then survives faults", "[long]") {
  const std::uint32_t seed = GENERATE(range(0u, 72u));
  const sim::ClusterSettings settings{.management = 1 + seed % 3,
                                      .replicas = 1 + seed / 3 % 3,
                                      .groups = 1 + seed / 9 % 2,
                                      .snapshot_entries = seed % 5 == 0 ? 8u : 0u};
  const Forgets how = seed / 18 % 2 == 0 ? Forgets::by_loss : Forgets::by_initial;
  forget_and_rejoin(seed, settings, how, seed >= 36);
  if (seed % 4 != 0) return;
  Forgetful f(seed, settings, false);
  f.forget(how);
  f.start(f.run.cluster.management());
  f.run.world.run_for(static_cast<Time>(f.run.prng.below(3000)) * kMillisecond);
  f.run.faults(10 * kSecond);
  f.check();
}

TEST_CASE("after --initial a server has its vote, so a cluster with a dead node goes on") {
  Forgetful f(2, {}, false);
  f.kill({f.run.cluster.data()[1]});
  REQUIRE(f.writes_within(10 * kSecond));
  f.forget(Forgets::by_initial);
  f.start(f.run.cluster.management());
  CHECK(f.run.world.run_until([&] { return f.has_new_file(); }, 20 * kSecond));
  CHECK(f.writes_within(10 * kSecond));
  f.start({f.run.cluster.data()[1]});
  f.finish();
}

TEST_CASE("a server that has lost its log gives no majority to a data node that is behind") {
  Forgetful f(3, {}, true);
  const sim::ProcessId behind = f.run.cluster.data()[0], ahead = f.run.cluster.data()[1];
  f.kill({behind});
  REQUIRE(f.writes_within(10 * kSecond));
  REQUIRE(f.writes_within(10 * kSecond));
  f.kill({ahead});
  f.forget(Forgets::by_loss);
  f.start({f.run.cluster.management()[0], behind});
  f.run.world.run_for(kSecond);
  CHECK_FALSE(
      f.run.world.run_until([&] { return f.run.cluster.data_node(1)->member().leader_raft_id() != 0; }, 8 * kSecond));
  f.start({ahead});
  f.finish();
}

TEST_CASE("a server that is only cut off keeps its vote") {
  Forgetful f(4, {.management = 2}, false);
  f.run.world.pause(f.run.cluster.management()[1]);
  f.run.cluster.make_server_forget(0, Forgets::by_loss, "");
  f.start({f.run.cluster.management()[0]});
  f.run.world.run_for(8 * kSecond);
  for (const NodeId id : {NodeId{1}, NodeId{2}}) CHECK(f.run.cluster.data_node(id)->member().log().term() < 1000);
  f.run.world.resume(f.run.cluster.management()[1]);
  f.finish();
}

TEST_CASE("a server that has served already stays when its file is no allowed change") {
  Forgetful f(5, {.parameters = "NoOfFragmentLogParts=8\n"}, true);
  f.kill(f.run.cluster.data());
  f.forget(Forgets::by_initial, "NoOfFragmentLogParts=4\n");
  f.start(f.run.cluster.management());
  f.run.world.run_for(2 * kSecond);
  f.start(f.run.cluster.data());
  f.finish();
  CHECK(f.run.cluster.newest()->generation == 1);
}
