// The definitions that a reader of the feed gets.
#include <catch2/catch.hpp>

#include "feed/batch.h"

using namespace ndb;

TEST_CASE("a reader that lags learns the default of a rebuild before the one that has replaced it") {
  meta::Table old;
  old.id = 1;
  old.name = "t";
  old.columns = {{.name = "id", .type = meta::Type::integer, .nullable = false}};
  old.primary_key = {0};
  meta::Table rebuilt = old;
  rebuilt.id = 2;
  rebuilt.since = 5;
  rebuilt.former = meta::Definition(old);
  rebuilt.columns.push_back({.name = "x", .type = meta::Type::integer, .nullable = false, .default_value = "1"});
  meta::Table later = rebuilt;
  later.columns[1].default_value = GENERATE(std::optional<std::string>("2"), std::optional<std::string>());

  feed::BatchBuilder builder({}, {old});
  builder.follow(meta::Tables({rebuilt}), 6);
  builder.follow(meta::Tables({later}), 7);
  feed::Batch batch;
  batch.after = 3;
  batch.epoch = 8;
  REQUIRE(!builder.build({}, &batch));
  std::vector<std::optional<std::string>> defaults;
  for (const feed::Change& c : batch.changes) {
    if (c.table->definition->id == 2) defaults.push_back(c.table->definition->columns[1].default_value);
  }
  REQUIRE(defaults.size() >= 2);
  CHECK(defaults.front() == "1");
  CHECK(defaults.back() == later.columns[1].default_value);
}
