// A node that returns receives what it has missed, and not all rows of the same buckets.
#include "base/text.h"
#include "blocking_client.h"

using namespace ndb;
using namespace ndb::simtest;

TEST_CASE("scattered changes cost a returning node only the ranges in which they lie") {
  constexpr int kRows = 24'000, kAtOnce = 2000;
  ClusterRun run(1, {.lock_wait_ms = 3000, .epoch_ms = 100});
  REQUIRE(run.cluster.start(kStartLimit));
  Application sql(run);
  // All rows share one bucket, so its checksum tells nothing about where they differ.
  REQUIRE(sql("CREATE TABLE w (a INT, b INT, n INT, PRIMARY KEY (a, b)) PARTITION BY KEY (a)").empty());
  for (int first = 0; first < kRows; first += kAtOnce) {
    REQUIRE(sql(fmt::format("INSERT INTO w WITH RECURSIVE s(i) AS (SELECT {} UNION ALL SELECT i + 1 FROM s LIMIT {}) "
                            "SELECT 1, i, 0 FROM s",
                            first, kAtOnce))
                .empty());
  }
  const auto fetched_after = [&](const std::string& statements) {
    run.world.run_for(kSecond);
    run.world.kill(run.cluster.data()[1], true);
    run.world.run_for(3 * kSecond);
    REQUIRE(sql(statements).empty());
    run.world.start(run.cluster.data()[1]);
    REQUIRE(run.cluster.await_health(kRecoveryLimit));
    return run.cluster.data_node(2)->worker(0).counters().fetched_rows;
  };
  CHECK(fetched_after("UPDATE w SET n = 1 WHERE b = 5; DELETE FROM w WHERE b = 6; INSERT INTO w VALUES (1, -1, 2)") <
        kRows / 10);
  CHECK(fetched_after("UPDATE w SET n = n + 1 WHERE b % 10 = 0") <= kRows);
  run.world.kill(run.cluster.data()[0], true);
  run.world.run_for(3 * kSecond);
  CHECK(sql("SELECT count(*), sum(n), sum(b = 6) FROM w") == fmt::format("{} {} 0 ", kRows, 3 + kRows / 10));
  CHECK(run.world.failure().empty());
}
