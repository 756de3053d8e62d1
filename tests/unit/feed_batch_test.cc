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

namespace {

meta::Table table(TableId id, std::string name) {
  meta::Table t;
  t.id = id;
  t.name = std::move(name);
  t.columns = {{.name = "id", .type = meta::Type::integer, .nullable = false}};
  t.primary_key = {0};
  return t;
}

// The definitions in the batch of these epochs: "t=1 u=2 ".
std::string defined(feed::BatchBuilder& builder, Epoch after, Epoch upto) {
  feed::Batch batch;
  batch.after = after;
  batch.epoch = upto;
  REQUIRE(!builder.build({}, &batch));
  std::string all;
  for (const feed::Change& c : batch.changes) {
    const meta::Table& t = *c.table->definition;
    if (c.operation == feed::Operation::define) all += t.name + "=" + std::to_string(t.id) + " ";
  }
  return all;
}

}  // namespace

TEST_CASE("a reader that lags renames the former version of a rebuilt table before another table takes its name") {
  meta::Table rebuilt = table(3, "old");
  rebuilt.since = 7;
  rebuilt.former = meta::Definition(table(1, "t"));
  feed::BatchBuilder builder({}, {table(1, "t"), table(2, "fresh")});
  builder.follow(meta::Tables({table(2, "t"), rebuilt}), 8);
  CHECK(defined(builder, 3, 4) == "old=1 ");
}

TEST_CASE("a reader that lags ends with the table that has a name now, not with one that had it and is gone") {
  feed::BatchBuilder builder({}, {table(1, "t")});
  builder.follow(meta::Tables({table(1, "t"), table(3, "fresh")}), 5);
  builder.follow(meta::Tables({table(3, "fresh"), table(4, "t")}), 6);
  builder.follow(meta::Tables({table(3, "t")}), 7);
  CHECK(defined(builder, 3, 8) == "t=4 t=3 ");
}
