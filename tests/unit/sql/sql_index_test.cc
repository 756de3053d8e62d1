// Ordered indexes in SQL: the same answers as without, and the plans that users expect.
#include <catch2/catch.hpp>

#include "base/prng.h"
#include "sql/ddl/alter.h"
#include "sql/ddl/definition.h"
#include "unit/sql/sql_world.h"

using namespace ndb;
using namespace ndb::tests;

namespace {

std::string series(int n) {
  return "WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < " + std::to_string(n) + ") ";
}

struct Indexed : SqlWorld {
  Indexed() {
    sql("CREATE TABLE t (id INT PRIMARY KEY, a INT, b VARCHAR(10), c DOUBLE NOT NULL, INDEX ab (a, b DESC), INDEX "
        "(c))");
    sql("CREATE INDEX b_only ON t (b)");
    sql("CREATE TEMP TABLE u (id INTEGER PRIMARY KEY, a INTEGER, b TEXT, c REAL)");
    for (const char* table : {"t", "u"}) {
      const std::string done =
          sql(series(2000) + "INSERT INTO " + table +
              " SELECT i, nullif(i * 7 % 41, 5), nullif('b' || (i * 11 % 23), 'b3'), i * 13 % 997 / 2.0 FROM c");
      REQUIRE(done.empty());
    }
  }
  std::string plan(const std::string& query) { return sql("EXPLAIN QUERY PLAN " + query); }
  bool uses(const std::string& query, const std::string& words) {
    const std::string p = plan(query);
    INFO(query << ": " << p);
    CHECK(p.find(words) != std::string::npos);
    return p.find("TEMP B-TREE") == std::string::npos;
  }
};

}  // namespace

TEST_CASE("CREATE TABLE and CREATE INDEX define ordered indexes, and print them") {
  auto c = sql::parse_create_table(
      "CREATE TABLE p (INDEX (b), id INT PRIMARY KEY, b INT, \"index\" INT, INDEX \"by i\" (\"index\" DESC, b), key "
      "INT)");
  REQUIRE(c);
  const auto& ordered = c->table.ordered;
  REQUIRE(ordered.size() == 2);
  CHECK(ordered[0].name == "b");
  CHECK(ordered[1].name == "by i");
  CHECK(ordered[1].parts == std::vector<meta::OrderedIndex::Part>{{2, true}, {1, false}});
  CHECK(c->table.columns.size() == 4);
  auto again = sql::parse_create_table(sql::create_statement(c->table));
  REQUIRE(again);
  CHECK(again->table == c->table);

  Indexed w;
  CHECK(w.sql("SHOW INDEX FROM t") ==
        "PRIMARY|unique|id|ready\nab|ordered|a, b DESC|ready\nc|ordered|c|ready\nb_only|ordered|b|ready\n");
  CHECK(w.sql("PRAGMA index_list(t)") == "0|ab|0|c|0\n1|c|0|c|0\n2|b_only|0|c|0\n");
  CHECK(w.sql("PRAGMA index_xinfo('ab')") == "0|1|a|0|BINARY|1\n1|2|b|1|BINARY|1\n");
  CHECK(w.sql("DESCRIBE t").find("a|int|YES|MUL|NULL\n") != std::string::npos);
  CHECK(w.sql("SHOW CREATE TABLE t").find("INDEX \"ab\" (\"a\", \"b\" DESC)") != std::string::npos);
  CHECK(w.sql("CREATE INDEX ab ON t (c)") == "ERROR index \"ab\" of table \"t\" exists already");
  CHECK(w.sql("CREATE INDEX IF NOT EXISTS ab ON t (c)").empty());
  CHECK(w.sql("CREATE INDEX x ON t (a + 1)") == "ERROR an index takes columns, not expressions");
  CHECK(w.sql("CREATE INDEX x ON t (a) WHERE a > 1") == "ERROR an index of some rows only (WHERE) is not supported");
  CHECK(w.sql("CREATE INDEX x ON t (b COLLATE NOCASE)") == "ERROR COLLATE NOCASE is not supported by this cluster");
  CHECK(w.sql("CREATE INDEX x ON t (nothing)").find("nothing") != std::string::npos);
  CHECK(w.sql("CREATE INDEX x ON nowhere (a)") == "ERROR no such table: nowhere");
  CHECK(w.sql("DROP INDEX b_only").empty());
  CHECK(w.sql("DROP INDEX b_only") == "ERROR no such index: b_only");
  CHECK(w.sql("DROP INDEX IF EXISTS b_only").empty());
  CHECK(w.sql("ALTER TABLE t ADD INDEX (b); ALTER TABLE t DROP INDEX b").empty());
}

TEST_CASE("queries use them: ranges, equalities, order with a limit, min and max, joins") {
  Indexed w;
  CHECK(w.uses("SELECT * FROM t WHERE a = 7", "ab (a=?)"));
  CHECK(w.uses("SELECT * FROM t WHERE a = 7 AND b > 'b2' ORDER BY b DESC", "ab (a=? AND b>?)"));
  CHECK(w.uses("SELECT * FROM t WHERE c BETWEEN 3 AND 4", "c (c>? AND c<?)"));
  CHECK(w.uses("SELECT * FROM t ORDER BY c LIMIT 5", "INDEX"));
  CHECK(w.uses("SELECT * FROM t ORDER BY a DESC, b LIMIT 5", "ab"));
  CHECK(w.uses("SELECT max(c) FROM t", "c"));
  CHECK(w.uses("SELECT min(c) FROM t", "c"));
  CHECK(w.uses("SELECT * FROM t WHERE a IS NULL", "ab (a IS NULL)"));
  CHECK(w.uses("SELECT x.id FROM u JOIN t x ON x.a = u.id WHERE u.id IN (3, 4)", "ab (a=?)"));
  CHECK(w.uses("SELECT * FROM t WHERE id = 3", "=0"));                   // one row by its key is better
  CHECK_FALSE(w.uses("SELECT * FROM t ORDER BY a, b LIMIT 5", "SCAN"));  // not in this order
  w.fake.range_rows = 0;
  CHECK(w.sql("SELECT id FROM t ORDER BY c DESC, id LIMIT 3") == w.sql("SELECT id FROM u ORDER BY c DESC, id LIMIT 3"));
  w.fake.range_rows = 0;
  CHECK(w.sql("SELECT max(c) FROM t") == w.sql("SELECT max(c) FROM u"));
  CHECK(w.sql("SELECT c FROM t ORDER BY c LIMIT 4") == w.sql("SELECT c FROM u ORDER BY c LIMIT 4"));
  CHECK(w.fake.range_rows < 500);
}

TEST_CASE("random queries have the answers that SQLite's own tables give") {
  Indexed w;
  Prng random(42);
  const auto pick = [&](std::initializer_list<const char*> all) {
    return std::string(*(all.begin() + random.below(all.size())));
  };
  const auto value = [&](const std::string& column) -> std::string {
    if (column == "b") return pick({"'b2'", "'b19'", "'b'", "'b3 '", "7", "'zz'", "NULL"});
    return pick({"3", "-1", "17.5", "40", "'12'", "99999999999", "12.0", "NULL", "'x'"});
  };
  const auto condition = [&] {
    const std::string column = pick({"a", "b", "c", "a", "id"});
    switch (random.below(8)) {
      case 0:
        return column + pick({" IS NULL", " IS NOT NULL"});
      case 1:
        return column + " BETWEEN " + value(column) + " AND " + value(column);
      case 2:
        return column + " IN (" + value(column) + ", " + value(column) + ")";
      default:
        return column + pick({" = ", " < ", " <= ", " > ", " >= ", " = ", " <> "}) + value(column);
    }
  };
  for (int round = 0; round < 600; round++) {
    if (round == 300) {  // the same within a transaction that has changed rows
      w.sql("BEGIN");
      for (const char* table : {"t", "u"}) {
        w.sql(std::string("UPDATE ") + table + " SET a = 3, b = 'b19' WHERE id % 97 = 0");
        w.sql(std::string("DELETE FROM ") + table + " WHERE id % 89 = 1");
        w.sql(std::string("INSERT INTO ") + table + " VALUES (5000, NULL, 'b2', 17.5), (5001, 40, NULL, -3)");
      }
    }
    std::string where = condition();
    while (random.chance(0.5)) where += pick({" AND ", " AND ", " OR "}) + condition();
    std::string order;
    for (const char* column : {"a", "b", "c"}) {
      if (random.chance(0.4)) order += (order.empty() ? "" : ", ") + std::string(column) + pick({"", " DESC"});
    }
    const std::string tail = " WHERE " + where + " ORDER BY " + order + (order.empty() ? "" : ", ") + "id" +
                             (random.chance(0.3) ? " LIMIT " + std::to_string(random.below(20)) : "");
    const std::string columns = "SELECT id, a, b, c FROM ";
    INFO(tail << "\n" << w.plan(columns + "t" + tail));
    REQUIRE(w.sql(columns + "t" + tail) == w.sql(columns + "u" + tail));
    // Without `id` the order of equal rows is open: only what is sorted by is compared.
    if (order.empty()) continue;
    std::string sorted = order;
    for (std::size_t at; (at = sorted.find(" DESC")) != std::string::npos;) sorted.erase(at, 5);
    const std::string open = " WHERE " + where + " ORDER BY " + order + (random.chance(0.5) ? " LIMIT 7" : "");
    INFO(open);
    REQUIRE(w.sql("SELECT " + sorted + " FROM t" + open) == w.sql("SELECT " + sorted + " FROM u" + open));
  }
}

TEST_CASE("types that SQLite lacks are in the order of their values") {
  SqlWorld w;
  w.sql(
      "CREATE TABLE t (id INT PRIMARY KEY, d DECIMAL(9,2), u BIGINT UNSIGNED, x TIME, y DATETIME, INDEX (d), INDEX "
      "(u), "
      "INDEX (x), INDEX (y))");
  CHECK(
      w.sql(
          "INSERT INTO t VALUES (1, -3.5, 0, '-01:00:00', '1969-12-31 23:59:59'), (2, 10, '18446744073709551615', "
          "'00:00:01', '2026-01-01'), (3, 9.99, 9223372036854775807, '100:00:00', '1970-01-01'), (4, NULL, NULL, NULL, "
          "NULL), (5, 0, '9223372036854775808', '00:00:00', '9999-01-01')") == "");
  const std::pair<const char*, const char*> orders[] = {
      {"d", "4\n1\n5\n3\n2\n"}, {"u", "4\n1\n3\n5\n2\n"}, {"x", "4\n1\n5\n2\n3\n"}, {"y", "4\n1\n3\n2\n5\n"}};
  for (const auto& [column, order] : orders) {
    INFO(column);
    const auto before = w.fake.ranges;
    CHECK(w.sql(std::string("SELECT id FROM t ORDER BY ") + column) == order);
    CHECK(w.fake.ranges > before);
  }
  CHECK(w.sql("SELECT id FROM t WHERE d > 0.001 ORDER BY d") == "3\n2\n");
  CHECK(w.sql("SELECT id FROM t WHERE d >= 9.99 AND d < 10.001") == "3\n2\n");
  CHECK(w.sql("SELECT id FROM t WHERE u > 9223372036854775807 ORDER BY u") == "5\n2\n");
  CHECK(w.sql("SELECT id FROM t WHERE y < '2026-01-01' ORDER BY y DESC") == "3\n1\n");
}

TEST_CASE("ALTER TABLE adds and renames columns, renames and empties the table") {
  SqlWorld w;
  w.sql("CREATE TABLE t (id INT PRIMARY KEY, s VARCHAR(9) UNIQUE)");
  w.sql("INSERT INTO t VALUES (1, 'a'), (2, 'b')");
  CHECK(w.sql("ALTER TABLE t ADD COLUMN n INT NOT NULL DEFAULT 7").empty());
  CHECK(w.sql("ALTER TABLE t ADD d DECIMAL(5,2) DEFAULT 1.5; ALTER TABLE t ADD v VARCHAR(5)").empty());
  CHECK(w.sql("SELECT * FROM t ORDER BY id") == "1|a|7|1.50|NULL\n2|b|7|1.50|NULL\n");
  CHECK(w.sql("INSERT INTO t (id) VALUES (3); UPDATE t SET v = 'x' WHERE id = 1").empty());
  CHECK(w.sql("UPDATE t SET n = 8 WHERE id = 2; CREATE INDEX n ON t (n, v)").empty());
  CHECK(w.sql("SELECT * FROM t ORDER BY n DESC, v DESC") == "2|b|8|1.50|NULL\n1|a|7|1.50|x\n3|NULL|7|1.50|NULL\n");
  CHECK(w.sql("SELECT id FROM t WHERE v IS NULL AND d = 1.5 AND n < 8") == "3\n");
  CHECK(w.sql("ALTER TABLE t ADD m INT NOT NULL") ==
        "ERROR column \"m\" is not null: it needs a default, for the rows that are there");
  CHECK(w.sql("ALTER TABLE t ADD m INT DEFAULT 'x'") == "ERROR column 'm': its default 'x' is not a value of its type");
  CHECK(w.sql("ALTER TABLE t ADD at DATETIME(3) DEFAULT CURRENT_TIMESTAMP; INSERT INTO t (id) VALUES (4)").empty());
  CHECK(w.sql("SELECT count(*) FROM t WHERE at > '2020-01-01' AND at < datetime('now', '+1 day')") == "4\n");
  CHECK(w.sql("ALTER TABLE t RENAME COLUMN s TO name; ALTER TABLE t RENAME TO people").empty());
  CHECK(w.sql("SELECT id FROM people WHERE name = 'b'") == "2\n");
  CHECK(w.sql("SELECT * FROM t").find("no such table: t") != std::string::npos);
  CHECK(w.sql("TRUNCATE TABLE people; SELECT count(*) FROM people") == "0\n");
  CHECK(w.sql("INSERT INTO people (id, name) VALUES (1, 'a'); SELECT id, name, n FROM people") == "1|a|7\n");
  CHECK(w.sql("BEGIN; ALTER TABLE people ADD z INT").find("between BEGIN and COMMIT") != std::string::npos);
}
