// DECIMAL, BIGINT UNSIGNED and the types of time in statements. That the numbers are right is the business of
// tests/cli/exact.py; here it is the language: every form of statement, and what is refused.
#include <catch2/catch.hpp>

#include "unit/sql/sql_world.h"

using namespace ndb;

namespace {

// The same rows in a table of the cluster, with exact types, and in one of SQLite with its own: small whole numbers
// and texts, for which both give the same.
struct Twins : tests::SqlWorld {
  Twins() {
    sql("CREATE TABLE t (a INT PRIMARY KEY, n BIGINT UNSIGNED, m DECIMAL(9,0), w DATETIME, s VARCHAR(10), k INT)");
    sql("CREATE TEMP TABLE u (a INT, n INT, m INT, w TEXT, s TEXT, k INT)");
    for (const char* table : {"t", "u"}) {
      CHECK(sql(std::string("INSERT INTO ") + table +
                " VALUES (1, 10, -5, '2026-01-02 03:04:05', 'x', 10), (2, 9, 100, '2025-12-31 00:00:00', '9', 2),"
                " (3, NULL, 7, NULL, 'y', 7), (4, 100, NULL, '2026-01-02 03:04:05', NULL, NULL), (5, 0, 0, NULL, '0', "
                "0)") == "");
    }
  }
  std::string on(const std::string& table, std::string statement) {
    for (std::size_t at = 0; (at = statement.find('@', at)) != std::string::npos;) statement.replace(at, 1, table);
    return sql(statement);
  }
};

}  // namespace

TEST_CASE("every form of a query means the same with exact columns as with SQLite's own") {
  Twins w;
  for (const char* statement : {
           "SELECT * FROM @ ORDER BY a",
           "SELECT @.*, n + 1 AS more FROM @ ORDER BY more, a",
           "SELECT x.n, y.m FROM @ AS x, @ y WHERE x.n = y.k ORDER BY 1, 2",
           "SELECT x.a, y.a FROM @ x LEFT JOIN @ y ON x.n > y.m AND y.k IS NOT NULL ORDER BY x.a, y.a",
           "SELECT x.a, y.a FROM @ x JOIN @ y ON x.n = y.k OR y.m = x.k ORDER BY 1, 2",
           "SELECT a, n FROM @ x JOIN @ y USING (a, n) ORDER BY a",
           "SELECT * FROM @ NATURAL JOIN @ AS other ORDER BY a",
           "SELECT n FROM @ WHERE n IN (9, 10, 11) ORDER BY n DESC",
           "SELECT n FROM @ WHERE n NOT IN (SELECT m FROM @ WHERE m IS NOT NULL) ORDER BY n",
           "SELECT k FROM @ WHERE k IN (SELECT n FROM @) ORDER BY k",
           "SELECT a FROM @ WHERE (n, m) = (10, -5) OR (n, m) IN (SELECT n, m FROM @ WHERE a = 2) ORDER BY a",
           "SELECT a FROM @ WHERE n BETWEEN 5 AND m ORDER BY a",
           "SELECT a FROM @ WHERE n NOT BETWEEN k AND 99 ORDER BY a",
           "SELECT a, n IS NULL, n NOTNULL, m NOT NULL, n ISNULL, n IS m, n IS NOT 9 FROM @ ORDER BY a",
           "SELECT a FROM @ WHERE n IS DISTINCT FROM m ORDER BY a",
           "SELECT a FROM @ WHERE n AND NOT m ORDER BY a",
           "SELECT a FROM @ WHERE NOT n IS TRUE ORDER BY a",
           "SELECT a, CASE WHEN m THEN 'yes' ELSE 'no' END FROM @ ORDER BY a",
           "SELECT a, CASE n WHEN 10 THEN m WHEN k THEN 1 END FROM @ ORDER BY a",
           "SELECT a, CASE WHEN n > 9 THEN n ELSE 'little' END FROM @ ORDER BY a",
           "SELECT coalesce(n, m, 0), ifnull(m, '-'), nullif(n, k), iif(n > 9, n, m) FROM @ ORDER BY a",
           "SELECT max(n, m), min(n, 5) FROM @ WHERE n IS NOT NULL AND m IS NOT NULL ORDER BY a",
           "SELECT count(*), count(n), count(DISTINCT w), max(n), min(m), sum(n), total(0 * k) FROM @",
           "SELECT sum(n) FILTER (WHERE m > 0), sum(DISTINCT n) FROM @",
           "SELECT w, count(*) FROM @ GROUP BY w HAVING sum(n) > 9 ORDER BY w",
           "SELECT k > 5 AS big, sum(n) FROM @ GROUP BY big ORDER BY big",
           "SELECT DISTINCT w FROM @ ORDER BY w DESC NULLS LAST",
           "SELECT n FROM @ UNION SELECT k FROM @ ORDER BY n",
           "SELECT k FROM @ UNION ALL SELECT n FROM @ ORDER BY k",
           "SELECT n FROM @ INTERSECT SELECT m + 3 FROM @",
           "SELECT n FROM @ EXCEPT SELECT 9 ORDER BY 1",
           "SELECT * FROM (SELECT n, n * 2 FROM @ WHERE n < 50 ORDER BY n LIMIT 3) ORDER BY \"n * 2\" DESC",
           "SELECT b.two FROM (SELECT n + n AS two, a FROM @) AS b JOIN @ USING (a) ORDER BY b.two",
           "SELECT a, (SELECT max(y.n) FROM @ AS y WHERE y.n < x.n) AS top FROM @ AS x ORDER BY a",
           "SELECT a FROM @ AS x WHERE EXISTS (SELECT 1 FROM @ AS y WHERE y.n = x.m + 3) ORDER BY a",
           "WITH c AS (SELECT n, a FROM @), d(x) AS (SELECT max(n) FROM c) SELECT c.a FROM c, d WHERE n = x",
           "WITH RECURSIVE c(i, sum) AS (SELECT 1, 0 UNION ALL SELECT i + 1, sum + n FROM c JOIN @ ON a = i) SELECT * "
           "FROM c",
           "SELECT a, sum(n) OVER (ORDER BY a), lag(n, 1, 0) OVER w, rank() OVER (ORDER BY n DESC) FROM @ WINDOW w AS "
           "(ORDER BY a)",
           "SELECT a, sum(n) OVER (ORDER BY a ROWS BETWEEN 1 PRECEDING AND 1 FOLLOWING) FROM @",
           "SELECT a, first_value(n) OVER (PARTITION BY w ORDER BY n), max(n) OVER () FROM @ ORDER BY a",
           "SELECT n || 'x', length(n), substr(w, 1, 4), n LIKE '1%', m GLOB '*0', hex(s) FROM @ ORDER BY a",
           "SELECT w || '', date(w), strftime('%H:%M', w), w > date('2026-01-01') FROM @ ORDER BY a",
           "SELECT group_concat(n), group_concat(n, ';') FROM (SELECT n FROM @ ORDER BY a)",
           "SELECT printf('%s %5s', n, m) FROM @ WHERE n > 0 ORDER BY a",
           "SELECT n / 3, n % 4, -n, +n, - -m, n - 1 - 2, n + 2 * 3, (n + 2) * 3 FROM @ WHERE a IN (1, 2)",
           "SELECT n & 6, n | 1, n << 2, n >> 1, n & ~1 FROM @ WHERE n NOTNULL ORDER BY a",
           "SELECT CAST(n AS TEXT) || '!', CAST(m AS INTEGER) + 1, typeof(CAST(m AS REAL)) FROM @ WHERE a < 3 ORDER BY "
           "a",
           "SELECT n, \"m\", [w], `s` FROM @ WHERE s = 'x' OR n = 0x64 ORDER BY @.n LIMIT 1 OFFSET 1",
           "SELECT a FROM @ ORDER BY n COLLATE NOCASE, a LIMIT 2",
           "SELECT n FROM @, json_each('[9, 10]') AS j WHERE j.value = n ORDER BY n",
           "SELECT n AS a, a AS n FROM @ ORDER BY a, n",
           "VALUES (1, (SELECT max(n) FROM @)), (2, 3)",
       }) {
    INFO(statement);
    const std::string exact = w.on("t", statement);
    const auto names = w.header;
    CHECK(exact.rfind("ERROR", 0) != 0);
    CHECK(exact == w.on("u", statement));
    if (std::string(statement).find("@.*") == std::string::npos) CHECK(names == w.header);
  }
}

TEST_CASE("every form of a change means the same with exact columns") {
  Twins w;
  for (const char* statement : {
           "UPDATE @ SET n = n + 1, k = n WHERE n > 5",
           "UPDATE @ SET (n, m) = (m * 0, 12) WHERE a = 3",
           "UPDATE @ AS x SET m = y.k FROM (SELECT a + 1 AS b, k FROM @) AS y WHERE y.b = x.a",
           "UPDATE @ SET s = n, w = NULL WHERE w IS NOT NULL AND w < '2026-01-01 00:00:00'",
           "INSERT INTO @ (a, n, w) VALUES (10, 5 + 5, '2026-05-05 00:00:00')",
           "INSERT INTO @ SELECT a + 20, n, n, w, m, m FROM @ WHERE m IS NOT NULL AND n IS NOT NULL",
           "WITH c AS (SELECT max(n) AS top FROM @) DELETE FROM @ WHERE n IN (SELECT top FROM c)",
           "DELETE FROM @ WHERE m = k",
       }) {
    INFO(statement);
    CHECK(w.on("t", statement) == "");
    CHECK(w.on("u", statement) == "");
    CHECK(w.on("t", "SELECT * FROM @ ORDER BY a") == w.on("u", "SELECT * FROM @ ORDER BY a"));
  }
}

TEST_CASE("digits are those of the columns, and none is lost") {
  tests::SqlWorld w;
  w.sql(
      "CREATE TABLE t (id INT PRIMARY KEY, d DECIMAL(20,2), big DECIMAL(65,30), u BIGINT UNSIGNED, h TIME, f DOUBLE)");
  CHECK(
      w.sql(
          "INSERT INTO t VALUES (1, 1234567890123456.78, 1234567890123456789012345678.901234567890123456789012345678, "
          "18446744073709551615, '838:59:59', 0.1), (2, 5, 0.5, 9, '-100:00:00', 2), (3, 100, 1, 10, '99:59:59', "
          "0.3)") == "");
  CHECK(w.sql("UPDATE t SET d = d + 1 WHERE u = 18446744073709551615") == "");
  CHECK(w.sql("SELECT d, u, big FROM t WHERE d = 1234567890123457.78") ==
        "1234567890123457.78|18446744073709551615|1234567890123456789012345678.901234567890123456789012345678\n");
  CHECK(w.sql("SELECT max(d), min(d), sum(d), avg(d) FROM t WHERE id > 1") == "100.00|5.00|105.00|52.500000\n");
  CHECK(w.sql("SELECT h FROM t ORDER BY h") == "-100:00:00\n99:59:59\n838:59:59\n");
  CHECK(w.sql("SELECT sum(h), max(h), h > '100:00:00' FROM t WHERE id = 1") == "838:59:59|838:59:59|1\n");
  CHECK(w.sql("SELECT u / 2, u / 2.0, d / 3, d * 0.1 FROM t WHERE id = 2") == "4|4.5000|1.666667|0.500\n");
  CHECK(w.sql("SELECT d * f, d + f FROM t WHERE id = 3") == "30.00|100.30\n");  // 0.3 is what the DOUBLE prints as
  CHECK(w.sql("SELECT CAST('1.005' AS DECIMAL(9,2)), CAST('100:30:00' AS TIME) + '01:00:00'") == "1.01|101:30:00\n");
  CHECK(w.sql("SELECT time_to_sec(h), sec_to_time(time_to_sec(h) + 60) FROM t WHERE id = 2") == "-360000|-99:59:00\n");
  CHECK(w.sql("SELECT time_to_sec(CAST('9999-01-01 00:00:00.000001' AS DATETIME(6)) - CAST('1000-01-01' AS DATE))") ==
        "283980988800.000001\n");
  CHECK(w.sql("SELECT sign(-d), sign(d - d) FROM t WHERE id = 3") == "-1|0\n");
}

TEST_CASE("moments compare as moments, whatever text they are written in") {
  tests::SqlWorld w;
  w.sql("CREATE TABLE t (id INT PRIMARY KEY, day DATE, at DATETIME(3), stamp TIMESTAMP)");
  w.sql("INSERT INTO t VALUES (1, '2026-11-20', '2026-11-20 00:00', '2026-11-20T10:00:00Z')");
  CHECK(w.sql("SELECT day, at, stamp FROM t WHERE at = '2026-11-20' AND day = at AND stamp > '2026-11-20 9:00'") ==
        "2026-11-20|2026-11-20 00:00:00.000|2026-11-20 10:00:00\n");
  CHECK(w.sql("SELECT stamp - at, at + '25:00:00', stamp - '00:30:00' FROM t") ==
        "10:00:00.000|2026-11-21 01:00:00.000|2026-11-20 09:30:00\n");
  CHECK(w.sql("SELECT CAST(stamp AS DATE), max(day), coalesce(day, 'never') FROM t") ==
        "2026-11-20|2026-11-20|2026-11-20\n");
}

TEST_CASE("what would be rounded or compared as text is refused, with what to write instead") {
  tests::SqlWorld w;
  w.sql("CREATE TABLE t (id INT PRIMARY KEY, d DECIMAL(20,2), h TIME, at DATETIME, u BIGINT UNSIGNED)");
  w.sql("INSERT INTO t VALUES (1, 5, '01:00:00', '2026-01-01', 9)");
  w.sql(
      "CREATE TEMP TABLE log (id INT); CREATE TEMP TRIGGER r AFTER INSERT ON log BEGIN "
      "INSERT INTO t (id, d) VALUES (new.id, 1234567890123456.78); END;");
  w.sql(
      "CREATE TEMP TABLE log2 (id INT); CREATE TEMP TRIGGER r2 AFTER INSERT ON log2 BEGIN UPDATE t SET d = d + 1; "
      "END;");
  const std::pair<const char*, const char*> cases[] = {
      {"SELECT floor(d) FROM t", "floor(CAST(.. AS REAL))"},
      {"SELECT printf('%.2f', d) FROM t", "%s with round("},
      {"SELECT * FROM t WHERE d = 'abc'", "'abc' is no DECIMAL"},
      {"SELECT * FROM t WHERE h > d", "CAST(.. AS TEXT)"},
      {"SELECT * FROM t WHERE at > 5", "'5' is no DATETIME"},
      {"SELECT at + 1 FROM t", "datetime(.., '+1 day')"},
      {"SELECT h * 2 FROM t", "time_to_sec"},
      {"SELECT d & 1 FROM t", "CAST(.. AS INTEGER)"},
      {"INSERT INTO log VALUES (9)", "a trigger uses 't'"},
      {"INSERT INTO log2 SELECT id FROM t WHERE d > 1", "a trigger uses 't.d'"},
      {"WITH k AS (SELECT u FROM t) DELETE FROM t WHERE id NOT IN k", "IN (SELECT"},
      {"SELECT * FROM t a JOIN (t b JOIN t c USING (h)) ON a.id = b.id", "name the columns"},
      {"SELECT a.d FROM t a JOIN (t b JOIN log2 c ON 1) USING (d)", "ON instead of USING"},
      {"SELECT id AS k FROM t GROUP BY k % 2 UNION ALL SELECT d FROM t", "write its expression"},
      {"SELECT id AS k FROM t WHERE EXISTS (SELECT 1 WHERE k = 1) UNION ALL SELECT d FROM t", "write its expression"},
      {"SELECT * FROM t WHERE coalesce(u, '') = 7", "use the value itself"},
      {"SELECT max(x) FROM (SELECT iif(id, d, 'none') AS x FROM t)", "use the value itself"},
      {"SELECT d FROM t UNION SELECT 'none' ORDER BY 1", "use the value itself"},
      {"SELECT sum(coalesce(h, 1)) FROM t", "use the value itself"},
      {"SELECT coalesce(u, 'none') + 0 FROM t", "use the value itself"},
      {"UPDATE t SET id = \"abs\"(id), u = 1 WHERE d > 2", "is not supported"},
      {"SELECT d, 't'.id, id FROM t", "is not supported"},
      {"SELECT 'none' UNION SELECT d FROM t ORDER BY d", "use the value itself"},
      {"SELECT coalesce(d, 'none') AS d FROM t ORDER BY (d)", "use the value itself"},
      {"SELECT CAST(d AS REAL) AS d, count(*) OVER v FROM t WINDOW v AS (ORDER BY d ASC RANGE 5 PRECEDING)", "ROWS"},
      {"CREATE TABLE x AS SELECT 1 AS k, 0.1 + 0.2 + 0 * random() AS v UNION SELECT 2, 'none'", "write CAST"},
      {"SELECT * FROM t WHERE coalesce(d, '') > coalesce(u, '')", "use the value itself"},
      {"SELECT * FROM t WHERE coalesce(h, '')", "use the value itself"},
      {"SELECT printf('%d', coalesce(u, '')) FROM t", "use the value itself"},
      {"SELECT CAST('2024/01/06' AS DATE)", "is no DATETIME"},
      {"SELECT * FROM t WHERE coalesce(at, 0) > 20300101", "use the value itself"},
      {"SELECT iif(coalesce(h, ''), 1, 0) FROM t", "use the value itself"},
      {"SELECT n / 2 FROM (SELECT u AS n FROM t) RIGHT JOIN (SELECT d AS n FROM t) USING (n)", "ON instead of USING"},
      {"PRAGMA main.durable = on", "takes no database"},
      {"SELECT CAST(u AS UNSIGNED) FROM t", "is no type of this cluster"},
      {"CREATE TEMP TABLE loose (v); INSERT INTO loose SELECT d FROM t", "as TEXT or REAL"},
      {"SELECT * FROM t WHERE (u, id) < (SELECT 50, 0)", "one by one"},
      {"CREATE TEMP TABLE x AS SELECT d FROM t", "CAST(.. AS TEXT)"},
      {"CREATE TEMP TABLE x (a INT, d DECIMAL(20,2))", "TEXT or REAL"},
      {"SELECT sum(d) OVER (ORDER BY d RANGE 5 PRECEDING) FROM t", "ROWS"},
      {"SELECT d * 1e60 * 1e60 FROM t", "81 digits"},
      {"SELECT CAST(d * 10000000000000000000 AS INTEGER) FROM t", "range of an INTEGER"},
      {"UPDATE t SET u = d / 2", "'u'"},
      {"UPDATE t SET u = u - 10", "'u'"},
  };
  for (const auto& [statement, words] : cases) {
    INFO(statement);
    const std::string answer = w.sql(statement);
    INFO(answer);
    CHECK(answer.rfind("ERROR", 0) == 0);
    CHECK(answer.find(words) != std::string::npos);
  }
  CHECK(w.sql("CREATE TEMP TABLE x AS SELECT CAST(d AS TEXT) AS d, at FROM t; SELECT * FROM x") ==
        "5.00|2026-01-01 00:00:00\n");
}

TEST_CASE("views have the types of what they read") {
  Twins w;
  w.sql("CREATE TEMP VIEW v AS SELECT a, n + 1 AS more, w FROM t WHERE n > 9");
  w.sql("CREATE TEMP VIEW v2 (x, y) AS SELECT max(more), count(*) FROM v");
  CHECK(w.sql("SELECT * FROM v ORDER BY more DESC") == "4|101|2026-01-02 03:04:05\n1|11|2026-01-02 03:04:05\n");
  CHECK(w.sql("SELECT y, x + 1 FROM v2 AS other WHERE x > 100") == "2|102\n");
  CHECK(w.sql("WITH t AS (SELECT 5 AS n) SELECT t.n, x FROM t, v2") == "5|101\n");  // this t is not the view's
}

TEST_CASE("exact columns find rows by key and by filter, also from an integer of another table") {
  tests::SqlWorld w;
  w.sql("CREATE TABLE t (u BIGINT UNSIGNED PRIMARY KEY, d DECIMAL(20,2))");
  w.sql("CREATE TABLE i (id INT PRIMARY KEY)");
  w.sql("INSERT INTO t VALUES (1, 1.5), (18446744073709551615, 2); INSERT INTO i VALUES (1), (2)");
  const auto scans = w.fake.scans;
  CHECK(w.sql("SELECT d FROM t WHERE u = 18446744073709551615") == "2.00\n");
  CHECK(w.sql("SELECT d FROM t WHERE u = 1.0") == "1.50\n");
  CHECK(w.fake.scans == scans);
  CHECK(w.sql("SELECT id FROM t, i WHERE id = u") == "1\n");
  const std::string by_key = "VIRTUAL TABLE INDEX 1";
  CHECK(w.sql("EXPLAIN QUERY PLAN SELECT id FROM t CROSS JOIN i WHERE id = u").find("SCAN i " + by_key) !=
        std::string::npos);
  CHECK(w.sql("EXPLAIN QUERY PLAN SELECT id FROM i CROSS JOIN t WHERE id = u").find("SCAN t " + by_key) !=
        std::string::npos);
}

TEST_CASE("values stay exact until they leave their query") {
  tests::SqlWorld w;
  w.sql("CREATE TABLE p (id BIGINT UNSIGNED PRIMARY KEY, price DECIMAL(9,2), at DATETIME)");
  w.sql("CREATE TABLE q (id INT PRIMARY KEY, s VARCHAR(9))");
  CHECK(w.sql("INSERT INTO p VALUES (1, '9', '2023-05-06 19:00:00') RETURNING price, at") ==
        "9.00|2023-05-06 19:00:00\n");
  w.sql("INSERT INTO p VALUES (3, 100, '2025-01-01 08:00:00')");
  CHECK(w.sql("INSERT INTO q SELECT id, price FROM p ORDER BY price DESC LIMIT 1; SELECT * FROM q") == "3|100.00\n");
  CHECK(w.sql("CREATE TEMP TABLE old AS SELECT max(at) AS last FROM p GROUP BY id HAVING last < '2024-01-01'; SELECT "
              "last FROM old") == "2023-05-06 19:00:00\n");
  CHECK(w.sql("SELECT count(*) FROM p JOIN q USING (id)").starts_with("ERROR"));
  CHECK(w.sql("SELECT id FROM p WHERE id / (1.0 * 2) = 1.5") == "3\n");
  CHECK(w.sql("SELECT id FROM p WHERE CAST(+at AS TIME) > '18:00:00'") == "1\n");
  CHECK(w.sql("SELECT sec_to_time(1800) + sec_to_time(3600000)") == "1000:30:00\n");
  w.sql("INSERT INTO q SELECT 4, price FROM p WHERE id = 1 UNION ALL SELECT 5, '007'");
  CHECK(w.sql("SELECT s FROM q WHERE id > 3 ORDER BY id") == "9.00\n007\n");
  w.sql("INSERT INTO q (id) SELECT id + 10 FROM p EXCEPT SELECT id + 10 FROM q");
  CHECK(w.sql("SELECT id FROM q WHERE id > 10") == "11\n");
}

TEST_CASE("statements about a temporary table leave the cluster's table of that name alone") {
  tests::SqlWorld w;
  w.sql("CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)");
  CHECK(w.sql("DROP TABLE IF EXISTS temp.t; CREATE TEMP TABLE t (id INT)") == "");
  CHECK(w.sql("TRUNCATE TABLE t").starts_with("ERROR only tables of the cluster"));
  CHECK(w.sql("DROP TABLE \"t\"; SELECT id FROM t") == "1\n");
}
