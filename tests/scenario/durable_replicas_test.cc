// A node counts as a replica only while its disk can hold the rows.
#include <catch2/catch.hpp>

#include "findings_of.h"
#include "sim/keeper.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

struct DurableTraffic {
  DurableTraffic(std::uint64_t seed, const sim::ClusterSettings& settings)
      : run(seed, settings), keeper(rows, seed, 1, 200, 4, 5 * kMillisecond) {
    rows.durable = true;
    REQUIRE(run.begin());
    run.world.start(run.cluster.add_client(keeper, kClientLimit));
    REQUIRE(commits(100));
  }
  bool commits(std::uint64_t count) {
    return run.world.run_until([this, enough = rows.acked + count] { return rows.acked >= enough; }, kRecoveryLimit);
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

TEST_CASE("the files of a node that has just come into sync restore every durable row") {
  const std::uint64_t seed = GENERATE(range<std::uint64_t>(1, 7));
  CAPTURE(seed);
  DurableTraffic t(seed, {.management = 3, .workers = static_cast<std::uint8_t>(1 + seed % 3)});
  const sim::ProcessId first = t.run.cluster.data()[0], second = t.run.cluster.data()[1];
  t.run.world.kill(second, true);
  REQUIRE(t.commits(200));
  t.run.world.start(second);
  REQUIRE(t.run.world.run_until([&] { return t.run.cluster.serves(2); }, kRecoveryLimit));
  REQUIRE(t.run.cluster.lose_files(1));
  t.run.world.kill(second, true);
  t.run.world.start(second);
  t.run.world.start(first);
  CHECK(t.commits(20));
  t.finish();
}

TEST_CASE("a node with a full disk leaves its group unless its peer has one too, and returns when there is room") {
  const std::uint8_t workers = GENERATE(as<std::uint8_t>(), 1, 2);
  const bool are_both_full = GENERATE(false, true);
  CAPTURE(workers, are_both_full);
  DurableTraffic t(workers, {.workers = workers});
  t.rows.data_bytes = 2000;
  const std::uint32_t incarnation = t.run.cluster.newest()->node(2)->incarnation;
  t.run.cluster.fill_disks(1, are_both_full);
  t.run.cluster.fill_disks(2, true);
  CHECK(t.commits(4000) != are_both_full);
  CHECK(t.run.cluster.serves(1));
  CHECK(t.run.cluster.serves(2) == are_both_full);
  CHECK(t.run.cluster.newest()->node(2)->incarnation == incarnation);
  CHECK_THAT(findings_of(t.run),
             Catch::Contains(are_both_full ? "node 2: its disk is full" : "node 2 is down because its disk is full"));
  t.run.cluster.fill_disks(1, false);
  t.run.cluster.fill_disks(2, false);
  CHECK(t.commits(100));
  t.finish();
}

}  // namespace
