// DROP INDEX is one entry of the metadata log, which clients and data nodes learn at different moments.
#include <catch2/catch.hpp>

#include "unit/fake_cluster.h"

using namespace ndb;
using store::Value;

namespace {

// docs (id, number, body), unique (number). The data nodes keep their catalog until a test changes it.
struct Docs {
  Docs() {
    meta::CreateTable create;
    create.table.name = "docs";
    create.table.columns = {{.name = "id", .type = meta::Type::integer, .nullable = false},
                            {.name = "number", .type = meta::Type::integer},
                            {.name = "body", .type = meta::Type::blob}};
    create.table.primary_key = {0};
    create.table.unique = {{"by_number", {1}, 0}};
    REQUIRE(fake.change(create).error == Error::ok);
    unaware = *client::Cluster::connect(fake.options(), fake.host());
    table = *unaware->table("docs");
    REQUIRE_FALSE(unaware->run([&](client::Transaction& x) {
      return x.insert(table, {{Value::of_int(1), Value::of_int(10), Value::of_bytes(body)}});
    }));
  }
  Failure update(client::Transaction& x, int number) const {
    return x.update(table, {{Value::of_int(1)}}, {{{1, Value::of_int(number)}, {2, Value::of_bytes(body)}}});
  }

  const std::string body = std::string(40'000, 'b');
  tests::FakeCluster fake;
  std::shared_ptr<client::Cluster> unaware;
  client::Table table;
};

}  // namespace

// Writes to a table with long values always have a plan, so a node that still has the index accepts them.
TEST_CASE("an update is repeated when a client that knows of DROP INDEX has left the index behind") {
  Docs d;
  const meta::Catalog before = d.fake.catalog;
  meta::AlterTable drop;
  drop.table = "docs";
  drop.change = meta::AlterTable::Change::drop_index;
  drop.name = "by_number";
  REQUIRE(d.fake.change(drop).error == Error::ok);
  const auto aware = *client::Cluster::connect(d.fake.options(), d.fake.host());
  const meta::Catalog after = std::exchange(d.fake.catalog, before);
  REQUIRE_FALSE(aware->run([&](client::Transaction& x) { return d.update(x, 20); }));

  int attempts = 0;
  const Failure f = d.unaware->run([&](client::Transaction& x) {
    if (++attempts == 2) d.fake.catalog = after;
    std::string image;
    const auto locked = x.read(d.table, {{Value::of_int(1)}}, &image, client::Lock::exclusive);
    return locked ? d.update(x, 30) : locked.failure();
  });
  CHECK(f.error == Error::ok);
  CHECK(attempts > 1);
  CHECK(d.table.shape().get(d.fake.rows[d.table.id()].begin()->second, 1).i == 30);
}

TEST_CASE("a missing row of the owner's, or a missing long value, is not blamed on a dropped index") {
  Docs d;
  client::Transaction x = d.unaware->begin();
  REQUIRE_FALSE(d.update(x, 20));
  if (GENERATE(true, false))
    d.fake.rows[d.table.side().id()].clear();
  else
    REQUIRE_FALSE(x.remove(d.table, {{Value::of_int(2)}}));
  CHECK(x.commit().error == Error::no_such_row);
}
