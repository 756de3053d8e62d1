// The figures of a reorganisation: what its plan starts from, and what its job reports.
#include "blocking_client.h"
#include "view/json_value.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

// One node group with a table, and a second one without.
struct GrownCluster {
  explicit GrownCluster(std::uint32_t seed) : run(seed, {.spares = 2}), app(TwoApplications::started(run)) {
    REQUIRE(app("CREATE TABLE notes (id INT PRIMARY KEY, body VARBINARY(2000))").empty());
    REQUIRE(run.ask("ndb create nodegroup", {{"nodes", "3 4"}}).ok());
    run.world.run_for(kSecond);
  }

  void insert(int first, int rows) {
    std::string values;
    for (int id = first; id < first + rows; id++) values += fmt::format(",({}, '{:2000}')", id, id);
    REQUIRE(app("INSERT INTO notes VALUES " + values.substr(1)).empty());
  }

  view::JsonValue plan() {
    const text::Answer answer = run.ask("ndb start reorg", {{"all", "1"}, {"dry_run", "1"}});
    REQUIRE(answer.ok());
    return *view::JsonValue::parse(answer.bulk);
  }

  ClusterRun run;
  Application app;
};

}  // namespace

TEST_CASE("a plan counts the memory of rows that were committed a moment ago") {
  GrownCluster grown(1);
  const auto used = [&] { return grown.plan()["nodes"].items.at(0)["memory_before"].number(); };
  for (int round = 0; round < 5; round++) {
    grown.insert(round * 50, 50);
    const auto at_once = used();
    grown.run.world.run_for(kSecond);
    CHECK(at_once == used());
  }
}

// Delays make a receiver refuse a batch and accept the next, so the sender goes back and sends both again.
TEST_CASE("a job counts a row once, although it has sent it twice") {
  const std::uint32_t seed = GENERATE(range(0u, 8u));
  CAPTURE(seed);
  GrownCluster grown(seed);
  for (int first = 0; first < 1000; first += 50) grown.insert(first, 50);
  const auto planned = grown.plan()["plans"].items.at(0)["rows_moved"].number();
  ClusterRun& run = grown.run;
  run.world.network().settings.delay_most = 5 * kMillisecond;
  REQUIRE(run.ask("ndb start reorg", {{"all", "1"}}).ok());
  const auto has_ended = [&] { return !run.cluster.newest()->jobs.empty() && !run.cluster.newest()->current_job(); };
  REQUIRE(run.world.run_until(has_ended, kRecoveryLimit));
  CHECK(run.cluster.newest()->jobs.begin()->second.rows_moved == planned);
}
