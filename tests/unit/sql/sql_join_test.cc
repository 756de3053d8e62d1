// Joins and subqueries that ask a table again and again: the right rows, with few questions to the cluster.
#include <catch2/catch.hpp>

#include "sql/sqlite.h"
#include "unit/sql/sql_world.h"

using namespace ndb;

namespace {

std::string series(int n) {
  return "WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < " + std::to_string(n) + ") ";
}

// While it exists, new sessions have a function visit(x), which is true and counts its calls.
class Visits {
 public:
  Visits() { sqlite3_auto_extension(reinterpret_cast<void (*)()>(add_function)); }
  ~Visits() { sqlite3_cancel_auto_extension(reinterpret_cast<void (*)()>(add_function)); }
  static int take() { return std::exchange(count_, 0); }

 private:
  static void visit(sqlite3_context* call, int, sqlite3_value**) {
    count_++;
    sqlite3_result_int(call, 1);
  }
  static int add_function(sqlite3* db, char**, const sqlite3_api_routines*) {
    return sqlite3_create_function(db, "visit", 1, SQLITE_UTF8, nullptr, visit, nullptr, nullptr);
  }
  static inline int count_ = 0;
};

}  // namespace

TEST_CASE("a join by key asks the cluster a few times, not once a row") {
  tests::SqlWorld w;
  w.sql("CREATE TABLE t (a INT PRIMARY KEY, b INT)");
  w.sql("CREATE TABLE u (k INT PRIMARY KEY, v INT UNIQUE)");
  w.sql(series(5000) + "INSERT INTO t SELECT i, 5001 - i FROM c");
  w.sql(series(5000) + "INSERT INTO u SELECT i, i + 1 FROM c");
  for (const char* join :
       {"SELECT count(*), sum(v) FROM t JOIN u ON b = k",
        "SELECT count(*), sum(b + 1) FROM t WHERE EXISTS (SELECT 1 FROM u WHERE v = b + 1)",
        "SELECT count(*), sum(b + 1) FROM t WHERE (SELECT v - 1 FROM u WHERE v < 0 + b + 2 AND k = b) = b"}) {
    INFO(join);
    const auto before = w.fake.operations + w.fake.scans + w.fake.one_shots;
    CHECK(w.sql(join) == "5000|12507500\n");
    CHECK(w.fake.operations + w.fake.scans + w.fake.one_shots - before < 300);
  }
}

TEST_CASE("a join on binary values does not walk the table for each row") {
  const Visits visits;
  tests::SqlWorld w;
  const std::string type = GENERATE("BINARY(8)", "VARBINARY(8)");
  w.sql("CREATE TABLE t (k " + type + " PRIMARY KEY, other " + type + ")");
  w.sql(series(3000) + "INSERT INTO t SELECT CAST(10000000 + i AS BLOB), CAST(10003001 - i AS BLOB) FROM c");
  for (const std::string on : {"y.k = x.other", "y.other = x.k"}) {
    CHECK(w.sql("SELECT count(y.k) FROM t x LEFT JOIN t y ON visit(x.k || y.k) AND " + on) == "3000\n");
    const int pairs = Visits::take();
    CHECK(pairs >= 3000);
    CHECK(pairs < 3000 * 100);
  }
}

TEST_CASE("rows that were read to find the types of a new table answer no later statement") {
  tests::SqlWorld w;
  w.sql("CREATE TABLE a (id INT PRIMARY KEY, g INT, b INT)");
  w.sql("CREATE TABLE b (id INT PRIMARY KEY, v INT)");
  w.sql("CREATE TABLE s (g INT PRIMARY KEY, v INT)");
  w.sql(series(200) + "INSERT INTO a SELECT i, i % 2, i FROM c");
  w.sql(series(200) + "INSERT INTO b SELECT i, 1 FROM c");
  const std::string sums = "SELECT a.g, sum(b.v) AS v FROM a JOIN b ON b.id = a.b GROUP BY a.g";
  CHECK(w.sql("CREATE TABLE IF NOT EXISTS s AS " + sums) == "");
  w.sql("UPDATE b SET v = 2");
  CHECK(w.sql(sums) == "0|200\n1|200\n");
  CHECK(w.sql("SELECT sum(v) FROM b") == "400\n");
}

TEST_CASE("what is answered from memory is what the cluster would answer") {
  tests::SqlWorld w;
  const std::string columns =
      "(id INT PRIMARY KEY, i INT, f DOUBLE, c CHAR(4), s VARCHAR(4), d @, b VARBINARY(4), w DATETIME)";
  std::string exact = columns, plain = columns;
  exact.replace(exact.find('@'), 1, "DECIMAL(9,2)");
  plain.replace(plain.find('@'), 1, "INT");
  w.sql("CREATE TABLE t " + exact);
  w.sql("CREATE TEMP TABLE u " + plain);
  for (const char* table : {"t", "u"}) {
    CHECK(
        w.sql(
            series(40) + "INSERT INTO " + table +
            " SELECT i, nullif(i % 7, 3), i % 5 / 2.0, substr('abca', i % 4, 1), nullif(substr('xyzx', i % 4), ''), i "
            "% 6,"
            " CAST(i % 3 AS BLOB), nullif('2026-01-0' || (i % 8 + 1) || ' 00:00:00', '2026-01-02 00:00:00') FROM c") ==
        "");
  }
  w.sql("CREATE TEMP TABLE n AS " + series(60) + "SELECT i FROM c");  // more rows than make a copy worth while
  for (const char* on :
       {"x.i = y.i", "x.i = y.f", "x.f = y.i", "x.f = y.f", "x.c = y.c", "x.s = y.s", "x.c = y.s", "x.b = y.b",
        "x.d = y.d", "x.i = y.d", "x.w = y.w", "x.i = y.i AND x.s = y.s", "x.i < y.f", "x.s >= y.c", "x.id = y.i",
        "x.i + 0.0 = y.id", "x.i = y.id AND y.s = 'z'", "x.d > y.i AND x.c = y.c", "x.s <> y.s"}) {
    INFO(on);
    auto sql = [&](const std::string& table) {
      return w.sql("SELECT x.id, y.id FROM " + table + " AS x LEFT JOIN " + table + " AS y ON " + on +
                   " ORDER BY 1, 2");
    };
    CHECK(sql("t") == sql("u"));
  }
  CHECK(w.sql("SELECT count(*) FROM n, t") == "2400\n");
}

TEST_CASE("a transaction's own changes count in joins") {
  tests::SqlWorld w;
  w.sql("CREATE TABLE t (a INT PRIMARY KEY, b INT)");
  w.sql(series(100) + "INSERT INTO t SELECT i, i FROM c");
  w.sql("BEGIN; UPDATE t SET b = 101 - b WHERE a <= 2");
  CHECK(w.sql("SELECT count(*) FROM t x JOIN t y ON x.b = y.b AND x.a <> y.a") == "4\n");
  w.sql("ROLLBACK");
  CHECK(w.sql("SELECT count(*) FROM t x JOIN t y ON x.b = y.b AND x.a <> y.a") == "0\n");
}

TEST_CASE("conditions that the nodes test leave the answer as SQLite alone gives it") {
  tests::SqlWorld w;
  for (const std::string table : {"t", "u"}) {
    w.sql((table == "t" ? "CREATE TABLE " : "CREATE TEMP TABLE ") + table +
          " (s VARCHAR(4) PRIMARY KEY, i INT, f DOUBLE)");
    REQUIRE(w.sql("INSERT INTO " + table +
                  " VALUES ('1', 1, 9007199254740992.0), ('01', 2, 9223372036854775808.0), ('x', NULL, 1)") == "");
  }
  const std::string on = GENERATE("x.i != 2", "x.i IS NOT NULL", "y.s = x.i", "y.s = x.f", "y.s = 1",
                                  "y.f < 9007199254740993", "y.f > 9223372036854775807");
  INFO(on);
  CHECK(w.sql("SELECT x.s, y.s FROM t x LEFT JOIN t y ON " + on + " ORDER BY 1, 2") ==
        w.sql("SELECT x.s, y.s FROM u x LEFT JOIN u y ON " + on + " ORDER BY 1, 2"));
  CHECK(w.sql("UPDATE t SET s = t.s || '+' FROM u; SELECT s FROM t ORDER BY 1") == "01+\n1+\nx+\n");
}
