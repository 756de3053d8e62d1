// A change that was planned for another version of its table is told so, whatever else is wrong with it by now.
#include <catch2/catch.hpp>

#include "schema/requests.h"
#include "sim/cluster_run.h"

TEST_CASE("the origins of an overtaken change are not held against it") {
  using namespace ndb;
  simtest::ClusterRun run(1, {});
  REQUIRE(run.begin());
  const auto catalog = run.cluster.newest();
  meta::TableChange change;
  change.table = *catalog->table("t");
  change.table.columns.push_back({.name = "dropped", .type = meta::Type::bigint});
  while (change.origins.size() < change.table.columns.size())
    change.origins.push_back(static_cast<std::uint16_t>(change.origins.size()));
  const auto error_for = [&](Version expected) {
    schema::Request request = schema::change_request("t", change);
    request.keys.emplace_back("expect_version", std::to_string(expected));
    const text::Answer answer = run.ask({request.command, request.keys, request.bulk, true, {}, {}});
    return static_cast<Error>(std::stoi(answer.value("result")));
  };
  CHECK(error_for(catalog->changed_version - 1) == Error::version_moved);
  CHECK(error_for(catalog->changed_version) == Error::bad_definition);
}
