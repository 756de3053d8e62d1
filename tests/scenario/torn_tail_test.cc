// A member whose redo log ends in a torn block starts together with the member that has outlived it.
#include <catch2/catch.hpp>

#include "probe_hits.h"
#include "sim/keeper.h"

TEST_CASE("a member that has doubted the end of its log keeps its files once its group serves") {
  using ndb::kSecond;
  const std::uint64_t given_up = hits_of("node.gives_up_files"), doubted = hits_of("node.restarts_to_cut_tail");
  for (std::uint64_t seed = 1; seed <= 300 && hits_of("node.restarts_to_cut_tail") == doubted; seed++) {
    CAPTURE(seed);
    ndb::simtest::ClusterRun run(seed, {});
    ndb::simtest::Rows rows{run};
    rows.durable = true;
    ndb::simtest::Keeper keeper(rows, seed, 1, 200, 8, ndb::kMillisecond);
    REQUIRE(run.begin());
    run.world.start(run.cluster.add_client(keeper, ndb::simtest::kClientLimit));
    run.world.run_for(kSecond);
    for (const ndb::sim::ProcessId p : run.cluster.data()) {
      run.world.kill(p, true);
      run.world.run_for(3 * kSecond);
    }
    for (const ndb::sim::ProcessId p : run.cluster.data()) run.world.start(p);
    run.calm([&] { return keeper.is_idle(); });
    REQUIRE(run.world.failure() == std::string());
    REQUIRE(hits_of("node.gives_up_files") == given_up);
  }
  CHECK(hits_of("node.restarts_to_cut_tail") > doubted);
}
