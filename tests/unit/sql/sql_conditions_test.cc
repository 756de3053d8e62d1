// IN and OR on texts: their affinity and collation hold, and they remain look-ups where bytes decide.
#include "unit/sql/sql_world.h"

using namespace ndb;
using namespace ndb::tests;

namespace {

struct Towns : SqlWorld {
  Towns() {
    REQUIRE(sql("CREATE TABLE c (zip VARCHAR(8) PRIMARY KEY, id INT, name CHAR(9), tag VARCHAR(4) UNIQUE, "
                "INDEX by_name (name));"
                "INSERT INTO c VALUES ('01067', 1, 'Oak', 'a'), ('10115', 2, 'oak', 'A'), ('04109', 3, 'ELM', 'a ');"
                "CREATE TEMP TABLE n (v INT, s TEXT, id INT, any_case TEXT COLLATE NOCASE);"
                "INSERT INTO n VALUES (1067, '01067', 1, 'OAK'), (10115, '10115', 2, 'elm');"
                "CREATE TEMP VIEW w AS SELECT id FROM c WHERE tag IN (SELECT 'a' COLLATE RTRIM)")
                .empty());
  }
  std::string ids(const std::string& where) { return sql("SELECT id FROM c WHERE " + where + " ORDER BY +id"); }
};

}  // namespace

TEST_CASE("IN and OR compare a text column with their own affinity and collation") {
  Towns w;
  CHECK(w.ids("zip IN (SELECT v FROM n)") == "1\n2\n");
  CHECK(w.ids("name IN (SELECT 'oak' COLLATE NOCASE)") == "1\n2\n");
  CHECK(w.ids("name = 'oak' COLLATE NOCASE OR name = 'elm' COLLATE NOCASE") == "1\n2\n3\n");
  CHECK(w.ids("(zip, id) IN (SELECT v, id FROM n)") == "1\n2\n");
  CHECK(w.ids("(name, id) IN (SELECT 'OAK' COLLATE NOCASE, id FROM n)") == "1\n2\n");
  CHECK(w.ids("name IN ('oak', 'oak ', 'oak  ')") == "2\n");
  CHECK(w.sql("SELECT * FROM w ORDER BY +id") == "1\n3\n");
  CHECK(w.sql("SELECT count(*) FROM n CROSS JOIN c ON n.any_case = c.name OR n.s = c.name") == "3\n");
  CHECK(w.sql("SELECT count(*) FROM (SELECT CAST('' AS TEXT) AS low, any_case FROM n) CROSS JOIN c "
              "ON c.name BETWEEN low AND any_case COLLATE NOCASE") == "4\n");
  CHECK(w.sql("CREATE TEMP TABLE odd (i INT); INSERT INTO odd VALUES ('!');"
              "SELECT count(*) FROM odd CROSS JOIN c ON c.zip BETWEEN '' AND i") == "3\n");
  CHECK(w.sql("UPDATE c SET id = -id WHERE zip IN (SELECT v FROM n); SELECT sum(id) FROM c") == "0\n");
  CHECK(w.sql("DELETE FROM c WHERE tag = 'a' COLLATE NOCASE OR tag = 'b'; SELECT id FROM c") == "3\n");
}

TEST_CASE("IN and OR on a text key stay look-ups") {
  Towns w;
  const std::size_t scans = w.fake.scans;
  CHECK(w.ids("zip IN ('01067', 10115, NULL, x'31', 'longer than any key')") == "1\n2\n");
  CHECK(w.ids("zip IN (SELECT s FROM n)") == "1\n2\n");
  CHECK(w.ids("zip = '01067' OR zip = '10115'") == "1\n2\n");
  CHECK(w.ids("(zip, id) IN (SELECT s, id FROM n)") == "1\n2\n");
  CHECK(w.ids("tag IN ('a', 'a ', 'b') AND name = 'elm' COLLATE NOCASE") == "3\n");
  CHECK(w.fake.scans == scans);
}

TEST_CASE("a locking query in the order of an index keeps that order when a row moves before it is locked") {
  SqlWorld w;
  REQUIRE(w.sql("CREATE TABLE q (id INT PRIMARY KEY, k INT, INDEX (k));"
                "WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < 20) "
                "INSERT INTO q SELECT i, i FROM s")
              .empty());
  const auto table = w.cluster->table("q");
  Writer key, moved;
  table->shape().encode_key({{store::Value::of_int(1)}}, key);
  table->shape().encode({{store::Value::of_int(1), store::Value::of_int(99)}}, moved);
  const std::size_t ranges = w.fake.ranges;
  w.fake.before_execute = [&] {
    if (w.fake.ranges > ranges) w.fake.rows[table->id()][std::string(key.view())] = moved.view();
  };
  CHECK(w.sql("BEGIN IMMEDIATE; SELECT id FROM q ORDER BY k LIMIT 1; COMMIT") == "2\n");
}

TEST_CASE("a query that does not get its locks ends the transaction; a table that may only be read is not locked") {
  Towns w;
  REQUIRE(w.sql("BEGIN IMMEDIATE; SELECT id FROM c WHERE zip = '01067'") == "1\n");
  w.fake.fail_next = {Error::lock_timeout};
  CHECK(w.ids("zip = '10115'").ends_with("the transaction was rolled back"));
  CHECK_FALSE(w.session->in_transaction());

  Towns reader;
  reader.fake.fail_next = {Error::no_write_right};
  const std::size_t operations = reader.fake.operations;
  CHECK(reader.sql("BEGIN IMMEDIATE; SELECT sum(id) FROM c; SELECT max(id) FROM c; COMMIT") == "6\n3\n");
  CHECK(reader.fake.operations == operations);
}
