// A program keeps its Table across a rebuild (client/rebuilt_table.h).
#include <catch2/catch.hpp>

#include "sim/alteration.h"
#include "sim/application.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

using store::Value;

struct OldDefinition {
  OldDefinition() {
    REQUIRE(run.cluster.start(kStartLimit));
    admin.emplace(run);
    REQUIRE(sql("CREATE TABLE r (id INT PRIMARY KEY, n INT UNIQUE, s VARCHAR(5)); CREATE TABLE o (id INT PRIMARY KEY);"
                "INSERT INTO r VALUES (1, 10, 'a'), (2, 20, 'b'), (3, 30, 'c')") == "");
    cluster = program.emplace(run).cluster;
    cluster->follow_rebuilds(true);
    table = *cluster->table("r");
  }
  std::string sql(const std::string& statements) { return admin.value()(statements); }
  void rebuild(const std::function<void(meta::Table&)>& change) {
    meta::Table t = *run.cluster.newest()->table("r");
    change(t);
    REQUIRE(run.ask("ndb redefine table", {}, definition_json(t)).ok());
    run.world.run_for(5 * kSecond);
    REQUIRE(run.cluster.newest()->table("r")->id != t.id);
  }
  void widen(std::size_t column) {
    rebuild([&](meta::Table& t) { t.columns[column].type = meta::Type::bigint; });
  }
  std::int64_t n_of(const Result<bool>& found) const {
    REQUIRE(found.error() == Error::ok);
    return *found ? table.shape().get(image, 1).i : -1;
  }

  ClusterRun run{1, {}};
  std::optional<Application> admin, program;
  std::shared_ptr<client::Cluster> cluster;
  client::Table table;
  std::string image;
};

TEST_CASE_METHOD(OldDefinition, "operations by key go on after rebuilds") {
  const auto level = static_cast<client::Isolation>(GENERATE(0, 1, 2, 3));
  const bool is_open = GENERATE(false, true);
  CAPTURE(level, is_open);
  client::Transaction x = cluster->begin({level});
  if (is_open) REQUIRE((!x.insert(*cluster->table("o"), {{Value::of_int(1)}}) && !x.execute()));
  widen(0);
  widen(1);
  CHECK(n_of(x.read(table, {{Value::of_int(1)}}, &image)) == 10);
  CHECK(n_of(x.read(table, {{Value::of_int(9)}}, &image, client::Lock::shared)) == -1);
  CHECK(n_of(x.read_unique(table, 0, {{Value::of_int(20)}}, &image, client::Lock::exclusive)) == 20);
  CHECK(!x.insert(table, {{Value::of_int(4), Value::of_int(40), Value::of_bytes("d")}}));
  CHECK(!x.update(table, {{Value::of_int(2)}}, {{{1, Value::of_int(-21)}, {2, Value::null()}}}));
  CHECK(!x.remove(table, {{Value::of_int(3)}}));
  CHECK(n_of(x.read(table, {{Value::of_int(2)}}, &image)) == -21);
  CHECK(x.commit().error == Error::ok);
  CHECK(sql("SELECT * FROM r ORDER BY id") == "1 10 a 2 -21 NULL 4 40 d ");
}

TEST_CASE_METHOD(OldDefinition, "a row that the old definition cannot hold is an error") {
  widen(1);
  REQUIRE(sql("UPDATE r SET n = 5000000000 WHERE id = 1") == "");
  client::Transaction x = cluster->begin({static_cast<client::Isolation>(GENERATE(0, 1, 2, 3))});
  CHECK(x.read(table, {{Value::of_int(1)}}, &image).error() == Error::value_out_of_range);
  CHECK(sql("DELETE FROM r") == "");
}

TEST_CASE_METHOD(OldDefinition, "a table that has lost a column has to be looked up again") {
  rebuild([](meta::Table& t) { t.columns.pop_back(); });
  client::Transaction x = cluster->begin();
  CHECK(!x.insert(table, {{Value::of_int(4), Value::of_int(40), Value::of_bytes("d")}}));
  CHECK(x.commit().error == Error::no_such_table);
}

}  // namespace
