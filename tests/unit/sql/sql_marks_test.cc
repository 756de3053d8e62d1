// A cluster below the feature level of marks.
#include "unit/sql/sql_world.h"

using namespace ndb;

TEST_CASE("without marks, savepoints are refused and upserts look before they insert") {
  tests::SqlWorld w;
  REQUIRE(w.sql("CREATE TABLE t (id INT PRIMARY KEY, u INT UNIQUE); BEGIN; INSERT INTO t VALUES (1, 1)") == "");
  for (const char* refused : {"SAVEPOINT a", "RELEASE a", "ROLLBACK TO a", "ROLLBACK TRANSACTION TO SAVEPOINT a"})
    CHECK(w.sql(refused) == "ERROR savepoints need feature level 9; 'ndb-mgm upgrade' raises it");
  REQUIRE(w.sql("COMMIT") == "");
  const client::Table t = *w.cluster->table("t");
  const auto row = [](int id, int u) { return std::vector{store::Value::of_int(id), store::Value::of_int(u)}; };
  client::Transaction x = w.cluster->begin();
  CHECK(x.mark().error() == Error::no_marks);
  CHECK(!*x.insert_or_ignore(t, row(2, 1)));
  CHECK(*x.insert_or_ignore(t, row(2, 2)));
  CHECK(!*x.insert_or_update(t, row(3, 1), {{{1, store::Value::of_int(9)}}}));
  CHECK(!x.commit());
  CHECK(w.sql("SELECT * FROM t ORDER BY id") == "1|9\n2|2\n");
}
