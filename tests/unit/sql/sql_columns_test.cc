// Rows of tables with a hidden key, ENUM, SET, JSON, small texts and ON UPDATE, through SQL and the C++ API.
#include "sql/ddl/definition.h"
#include "store/domain.h"
#include "store/row_converter.h"
#include "unit/sql/sql_world.h"

using namespace ndb;
using Catch::Contains;
using client::Value;

TEST_CASE("a table without a primary key takes equal rows, and never shows its hidden key") {
  tests::SqlWorld w;
  REQUIRE(w.sql("CREATE TABLE t (a INT, d DECIMAL(4,1)); INSERT INTO t VALUES (1, 1), (1, 1), (2, 2)").empty());
  CHECK(w.sql("SELECT * FROM t ORDER BY a") == "1|1.0\n1|1.0\n2|2.0\n");
  CHECK(w.sql("ALTER TABLE t ADD s CHAR(2); INSERT INTO t VALUES (3, 3, 'x') RETURNING *") == "3|3.0|x\n");
  CHECK(w.sql("UPDATE t SET s = 'u' WHERE a = 1; DELETE FROM t WHERE a = 2; SELECT a, s FROM t ORDER BY a") ==
        "1|u\n1|u\n3|x\n");
  for (const char* shows : {"DESCRIBE t", "SHOW INDEX FROM t", "SHOW CREATE TABLE t", "PRAGMA table_info(t)"})
    CHECK_THAT(w.sql(shows), !Contains("PK") && !Contains("PRI") && !Contains("ERROR"));
  CHECK(w.sql("CREATE TABLE copy AS SELECT * FROM t; CREATE TABLE other LIKE t; INSERT INTO other SELECT * FROM copy;"
              "SELECT count(*) FROM other NATURAL JOIN t") == "5\n");

  const client::Table t = *w.cluster->table("t");
  const std::vector row{Value::of_int(4), Value::null(), Value::of_bytes("c")};
  CHECK_FALSE(w.cluster->run([&](client::Transaction& x) { return x.insert(t, row); }));
  client::Batch batch = w.cluster->batch();
  batch.write(t, row);
  CHECK(batch.finish().empty());
  CHECK(w.sql("SELECT * FROM t WHERE a = 4") == "4|NULL|c\n4|NULL|c\n");
}

TEST_CASE("a row gets the same hidden key from everyone who converts it") {
  const meta::Table keyed = sql::parse_create_table("CREATE TABLE t (a INT PRIMARY KEY)")->table;
  const meta::Table heap = sql::parse_create_table("CREATE TABLE t (a INT)")->table;
  const auto key_for = [&](int a) {
    const store::RowConverter converter(keyed, heap);
    Writer image, converted;
    REQUIRE(converter.from().encode({{Value::of_int(a)}}, image) == Error::ok);
    REQUIRE_FALSE(converter.convert(image.view(), converted));
    return std::string(converter.to().stored(converted.view(), 1));
  };
  CHECK(key_for(1) == key_for(1));
  CHECK(key_for(1) != key_for(2));
}

TEST_CASE("ENUM, SET, JSON and the small sizes of TEXT take only their values") {
  tests::SqlWorld w;
  REQUIRE(w.sql("CREATE TABLE t (id INT PRIMARY KEY, e ENUM('s','L','1') NOT NULL DEFAULT 's', m SET('x','y','z'), "
                "j JSON, tiny TINYTEXT, b BLOB) CHARSET=latin1")
              .empty());
  CHECK(w.sql("INSERT INTO t (id, m, j) VALUES (1, 'Z,x,x', '5'); INSERT INTO t (id, e, m, j) VALUES (2, 'l', '', "
              "json_object('a', 1)); SELECT e, m, typeof(j), j ->> 'a' FROM t ORDER BY id") ==
        "s|x,z|text|NULL\nL||text|1\n");
  CHECK_THAT(w.sql("UPDATE t SET e = 'xl'"), Contains("column 'e'") && Contains("one of 's', 'L', '1'"));
  CHECK_THAT(w.sql("UPDATE t SET m = 'x,'"), Contains("any of 'x', 'y', 'z'"));
  CHECK_THAT(w.sql("UPDATE t SET j = '{a: 1}'"), Contains("valid JSON"));
  CHECK(w.sql("UPDATE t SET tiny = replace(hex(zeroblob(255)), '00', 'é')").empty());
  CHECK_THAT(w.sql("UPDATE t SET tiny = tiny || 'x'"), Contains("at most 255 bytes"));
  CHECK_THAT(w.sql("UPDATE t SET b = zeroblob(65536)"), Contains("at most 65535 bytes"));
  CHECK_THAT(w.sql("CREATE TABLE copy AS SELECT id, e, j FROM t; SHOW CREATE TABLE copy"),
             Contains("enum('s','L','1') CHARACTER SET latin1") && Contains("json"));

  const client::Table t = *w.cluster->table("t");
  const auto set = [&](std::uint16_t column, Bytes text) {
    return w.cluster->run([&](auto& x) {
      return x.update(t, {{Value::of_int(1)}}, {{{column, Value::of_bytes(text)}}});
    });
  };
  CHECK_FALSE(set(2, "y,X"));
  CHECK(set(1, "m").error == Error::value_out_of_range);
  CHECK(set(3, "[1,]").error == Error::value_out_of_range);
  CHECK(w.sql("SELECT e, m FROM t WHERE id = 1") == "s|x,y\n");
}

TEST_CASE("JSON is judged by RFC 8259") {
  for (const char* good : {"0", "-1.5e+3", " [ ] ", R"({"a":[true,null,{"é":"\u00e9\n"}], "b" : {}})", "\"\""})
    CHECK(store::is_json(good));
  for (const char* bad : {"", "01", "1.", "-", "1e", "tru", "[1 2]", "[,]", "{\"a\"}", "{1:2}", "[1}", "1 1", "\"\\x\"",
                          "\"\\u12\"", "\"\n\"", "\"\xff\"", "\"open", "'a'", "NaN"})
    CHECK_FALSE(store::is_json(bad));
  const auto nested = [](std::size_t depth) { return std::string(depth, '[') + std::string(depth, ']'); };
  CHECK(store::is_json(nested(store::kJsonDepthMax)));
  CHECK_FALSE(store::is_json(nested(store::kJsonDepthMax + 1)));
}

TEST_CASE("ON UPDATE gives a changed row the time, unless the writer has assigned the column") {
  tests::SqlWorld w;
  REQUIRE(w.sql("CREATE TABLE t (id INT PRIMARY KEY, n INT, at DATETIME(3) ON UPDATE CURRENT_TIMESTAMP);"
                "INSERT INTO t VALUES (1, 0, NULL); CREATE TEMP TABLE one AS SELECT 1 AS id")
              .empty());
  const auto stamped = [&](const std::string& change) {
    return w.sql(change + "; SELECT at IS NOT NULL FROM t; UPDATE t SET at = NULL");
  };
  CHECK(stamped("UPDATE t SET n = 1") == "1\n");
  CHECK(stamped("UPDATE t SET n = 1") == "0\n");
  CHECK(stamped("UPDATE t SET n = 2, at = at") == "0\n");
  CHECK(stamped("UPDATE t SET (at, n) = (NULL, 3)") == "0\n");
  CHECK(stamped("UPDATE t SET n = coalesce(at IS NULL, 0) + 3 WHERE at IS NULL") == "1\n");
  CHECK(stamped("UPDATE t SET n = 5 FROM one WHERE one.id = t.id") == "1\n");

  const client::Table t = *w.cluster->table("t");
  const auto update = [&](client::Changes changes) {
    REQUIRE_FALSE(w.cluster->run([&](auto& x) { return x.update(t, {{Value::of_int(1)}}, changes); }));
    return stamped("SELECT 1 WHERE 0");
  };
  CHECK(update({{{1, Value::of_int(6)}}}) == "1\n");
  CHECK(update({{{1, Value::of_int(7)}, {2, Value::null()}}}) == "0\n");
}

TEST_CASE("SET saves and restores foreign_key_checks as a dump does") {
  tests::SqlWorld w;
  CHECK(w.sql("# It's a dump.\n/*!40014 SET @OLD=@@FOREIGN_KEY_CHECKS, FOREIGN_KEY_CHECKS=0, UNIQUE_CHECKS=0 */;\n"
              "/*!50003 CREATE*/ /*!50003 TRIGGER x */; SHOW WARNINGS")
            .empty());
  CHECK_FALSE(w.session->foreign_key_checks());
  CHECK_THAT(w.sql("SET foreign_key_checks = 1, autocommit = 0"), Contains("'autocommit' cannot be set"));
  CHECK_THAT(w.sql("SET foreign_key_checks = @unknown"), Contains("is 0 or 1"));
  CHECK_FALSE(w.session->foreign_key_checks());
  CHECK(w.sql("SET @@session.foreign_key_checks = @old; SET sql_mode = ''; SHOW WARNINGS") ==
        "SET sql_mode has no effect\n");
  CHECK(w.session->foreign_key_checks());
}
