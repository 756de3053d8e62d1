// Databases in SQL: the current one, and qualified names in every kind of statement.
#include "meta/names.h"
#include "sql/resolve.h"
#include "unit/sql/sql_world.h"

using namespace ndb;

namespace {

// Each of the databases main, shop and crm has a table t, whose one row tells them apart.
struct ThreeTables : tests::SqlWorld {
  ThreeTables() {
    for (const char* name : {"shop", "crm"}) fake.change(meta::CreateDatabase{{name}});
    for (const std::string name : {"main", "shop", "crm"}) {
      REQUIRE(sql("CREATE TABLE " + name + ".t (id INT PRIMARY KEY, v VARCHAR(9), price DECIMAL(30,2) DEFAULT 0.5)") ==
              "");
      REQUIRE(sql(fmt::format("INSERT INTO {0}.t (id, v) VALUES (1, '{0}')", name)) == "");
    }
  }
  std::string resolved(const std::string& statement, const char* current = "shop") const {
    const auto r = sql::resolve_names(statement, {fake.catalog, current, [](const std::string&) { return false; }});
    return r ? r->sql : "ERROR " + r.failure().sentence();
  }
};

}  // namespace

TEST_CASE("a name without a database means the current one, and no other") {
  ThreeTables w;
  CHECK(w.sql("SELECT DATABASE(), v FROM t") == "main|main\n");
  CHECK(w.sql("USE SHOP; SELECT DATABASE(), v, price FROM T") == "shop|shop|0.50\n");
  CHECK(w.sql("CREATE TABLE only (id INT PRIMARY KEY); SHOW TABLES") == "only\nt\n");
  CHECK(w.sql("USE crm; SELECT * FROM only") == "ERROR no such table: crm.only");
  CHECK(w.sql("USE main; SELECT * FROM only") == "ERROR no such table: only");
  CHECK(w.sql("USE nowhere") == "ERROR no such database: nowhere");
  CHECK(w.sql("CREATE TABLE nowhere.t (id INT PRIMARY KEY)") == "ERROR no such database: nowhere");
  CHECK(w.sql("DROP TABLE IF EXISTS nowhere.t; SHOW DATABASES") == "crm\nmain\nndbinfo\nshop\n");
  CHECK(w.sql("SHOW FULL TABLES FROM shop LIKE 'o%'") == "only|BASE TABLE\n");
}

TEST_CASE("columns find their tables by one name or by two, however they are quoted") {
  ThreeTables w;
  CHECK(w.sql("SELECT shop.t.v, `crm`.`t`.`v`, \"main\".[t].v FROM shop.t JOIN crm . t USING (id), t") ==
        "shop|crm|main\n");
  CHECK(w.sql("SELECT crm.t.*, shop.t.price + 1 FROM shop.t, crm.t WHERE shop.t.id = crm.t.id") == "1|crm|0.50|1.50\n");
  CHECK(w.header == std::vector<std::string>{"id", "v", "price", "shop.t.price + 1"});
  CHECK(w.sql("SELECT t.v FROM shop.t, crm.t") == "ERROR ambiguous column name: t.v");
  CHECK(w.sql("SELECT t.v, (SELECT t.v FROM crm.t WHERE t.id = shop.t.id) FROM shop.t") == "shop|crm\n");
  CHECK(w.sql("SELECT t.v FROM shop.t UNION ALL SELECT t.v FROM crm.t ORDER BY t.v") == "crm\nshop\n");
  CHECK(w.sql("SELECT t.v, shop.v FROM shop.t AS shop, (SELECT 'own' AS v) t") == "own|shop\n");
  CHECK(w.sql("USE shop; SELECT t.v FROM (t LEFT JOIN main.t AS m ON m.v IS DISTINCT FROM t.v), crm.t c") == "shop\n");
  CHECK(w.sql("SELECT count(*) FROM crm.t") == "1\n");
}

TEST_CASE("writes reach the table that they name") {
  ThreeTables w;
  CHECK(w.sql("USE shop; UPDATE t SET v = c.v || '!' FROM crm.t c WHERE c.id = t.id") == "");
  CHECK(w.sql("WITH n AS (SELECT id + 1 AS id FROM t) INSERT INTO crm.t (id, v) SELECT n.id, t.v FROM n, t") == "");
  CHECK(w.sql("REPLACE INTO main.t VALUES (1, 'new', 2); DELETE FROM crm.t WHERE crm.t.id = 1") == "");
  CHECK(w.sql("CREATE TABLE crm.copy AS SELECT * FROM t") == "");
  CHECK(w.sql("SELECT * FROM main.t UNION ALL SELECT * FROM crm.t UNION ALL SELECT * FROM crm.copy") ==
        "1|new|2.00\n2|crm!|0.50\n1|crm!|0.50\n");
}

TEST_CASE("what belongs to the session or to the statement hides a table of the current database") {
  ThreeTables w;
  CHECK(w.sql("USE shop; WITH t AS (SELECT 'with ' || v AS v FROM shop.t) SELECT t.v FROM t") == "with shop\n");
  CHECK(w.sql("SELECT v, (WITH t(v) AS (VALUES (7)) SELECT v FROM t) FROM t") == "shop|7\n");
  CHECK(w.sql("SELECT t.value FROM json_each('[3]') AS t") == "3\n");
  CHECK(w.sql("CREATE TEMP VIEW seen AS SELECT t.v FROM t; USE crm; SELECT * FROM seen") == "shop\n");
  CHECK(w.sql("CREATE TEMP TABLE t (v TEXT); INSERT INTO t VALUES ('temp'); SELECT t.v FROM t") == "temp\n");
  CHECK(w.sql("DROP TABLE t; SELECT v FROM t") == "crm\n");
}

TEST_CASE("an older name with a dot is no table of a database") {
  ThreeTables w;
  CHECK(w.sql("CREATE TABLE \"shop.old\" (id INT PRIMARY KEY); DROP TABLE IF EXISTS shop.old") == "");
  CHECK(w.sql("DROP TABLE shop.old") ==
        "ERROR no such table: shop.old; the table \"shop.old\" is not in database shop");
  CHECK(w.sql("SELECT count(*) FROM \"SHOP.OLD\"; SHOW TABLES; SHOW TABLES FROM shop") == "0\nshop.old\nt\nt\n");
}

TEST_CASE("statements about definitions get the names of the catalog") {
  ThreeTables w;
  CHECK(w.resolved("CREATE TABLE crm.c (p INT REFERENCES t ON UPDATE CASCADE, q INT REFERENCES shop.t (id))") ==
        "CREATE TABLE \"crm.c\" (p INT REFERENCES \"crm.t\" ON UPDATE CASCADE, q INT REFERENCES \"shop.t\" (id))");
  CHECK(w.resolved("CREATE TABLE c (LIKE crm.t)") == "CREATE TABLE \"shop.c\" (LIKE \"crm.t\")");
  CHECK(w.resolved("ALTER TABLE t RENAME v TO w") == "ALTER TABLE \"shop.t\" RENAME v TO w");
  CHECK(w.resolved("ALTER TABLE crm.t RENAME TO u") == "ALTER TABLE \"crm.t\" RENAME TO \"shop.u\"");
  CHECK(w.resolved("DROP TABLE t, crm.t, main.t") == "DROP TABLE \"shop.t\", \"crm.t\", main.t");
  CHECK(w.resolved("SELECT " + std::string(2000, '(')) == "ERROR parentheses are nested more than 1000 deep");
  CHECK(w.sql("CREATE INDEX crm.i ON t (v); CREATE INDEX i ON shop.t (price); DROP INDEX i") ==
        "ERROR no such index: i");
  CHECK(w.sql("USE crm; DROP INDEX i; DROP INDEX IF EXISTS i") == "");
  CHECK(w.fake.catalog.table("crm.t")->ordered.empty());
  CHECK_THAT(w.sql("SHOW INDEX FROM t FROM shop"), Catch::Contains("i|ordered|price"));
  CHECK_THAT(w.sql("DESCRIBE main.t"), Catch::StartsWith("id|int|"));
  CHECK_THAT(w.sql("PRAGMA shop.index_list(t)"), Catch::StartsWith("0|i|"));
  CHECK_THAT(w.sql("SHOW CREATE TABLE t"), Catch::Contains("CREATE TABLE \"t\" ("));
  CHECK_THAT(w.sql("SHOW CREATE TABLE shop.t"), Catch::Contains("CREATE TABLE \"shop\".\"t\" ("));
  CHECK(w.sql("RENAME TABLE shop.t TO moved; SELECT v FROM crm.moved") == "shop\n");
  CHECK(w.fake.catalog.table("crm.moved")->database == "crm");
}
