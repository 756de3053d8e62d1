// The definitions that MySQL's applications use: what is understood, what is refused, and what is printed.
#include <random>

#include "sql/ddl/alter.h"
#include "sql/ddl/definition.h"
#include "unit/sql/sql_world.h"

using namespace ndb;
using Catch::Contains;

namespace {

std::string printed(const std::string& statement) {
  const auto parsed = sql::parse_create_table(sql::without_mysql_comments(statement));
  return parsed ? sql::create_statement(parsed->table) : "ERROR " + parsed.failure().sentence();
}

// The first column as it is printed.
std::string column_of(const std::string& definition, const std::string& options = "") {
  const std::string all = printed("CREATE TABLE t (c " + definition + ") " + options);
  const std::string head = "CREATE TABLE \"t\" (\"c\" ";
  return all.starts_with(head) ? all.substr(head.size(), all.rfind(')') - head.size()) : all;
}

std::string warnings_of(const std::string& rest) {
  const auto parsed = sql::parse_create_table("CREATE TABLE t " + rest);
  return parsed ? fmt::format("{}", fmt::join(parsed->warnings, "\n")) : "ERROR " + parsed.failure().sentence();
}

// Draws tables as the C++ API can define them, without the parser's help.
class TableDraw {
 public:
  explicit TableDraw(unsigned seed) : random_(seed) {}

  meta::Table table() {
    meta::Table t;
    t.name = name("t");
    t.collation = collation();
    for (std::size_t i = 0, n = 1 + below(6); i < n; i++) t.columns.push_back(column(name(fmt::format("c{}", i))));
    add_keys(&t);
    if (below(3) == 0)
      t.comment = below(2) == 0 ? any_text() : "x NDB_TABLE=FULLY_REPLICATED=1,PARTITION_BALANCE=FOR_RA_BY_NODE";
    if (below(3) == 0) t.first_number = 2 + below(1000);
    t.balance = static_cast<meta::Balance>(below(2) * below(4));
    t.fully_replicated = below(4) == 0;
    return t;
  }

 private:
  std::size_t below(std::size_t n) { return random_() % n; }
  std::string any_text() {
    constexpr const char* kPieces[] = {"a", "B", "'", "\"", "\\", "`", "(", ")", " x", "--", "/*!1 ", "*/", "#", ";"};
    std::string out;
    for (std::size_t n = 1 + below(3); n > 0; n--) out += kPieces[below(std::size(kPieces))];
    return out + "z";
  }
  std::string name(const std::string& stem) { return below(2) == 0 ? stem : stem + any_text(); }
  meta::Collation collation() {
    return static_cast<meta::Collation>(below(2) * below(1 + static_cast<std::size_t>(meta::kLastCollation)));
  }

  void add_members(meta::Column* c) {
    c->domain = below(2) == 0 ? meta::Domain::enumeration : meta::Domain::set;
    c->length = 0;
    for (std::size_t i = 0, n = 1 + below(4); i < n; i++) {
      const auto bytes = static_cast<std::uint32_t>(c->members.emplace_back(std::to_string(i) + any_text()).size());
      c->length = c->domain == meta::Domain::set ? c->length + bytes + (i > 0) : std::max(c->length, bytes);
    }
    if (below(2) == 0) c->default_value = c->members.back();
  }

  meta::Column column(std::string column_name) {
    using enum meta::Type;
    meta::Column c{.name = std::move(column_name), .type = static_cast<meta::Type>(1 + below(25))};
    if (below(4) == 0) c.type = varchar;
    const bool timed = c.type == datetime || c.type == timestamp, sized = c.type >= character && c.type <= varbinary;
    if (sized || c.type == bit) c.length = static_cast<std::uint32_t>(20 + below(40));
    if (c.type == decimal) c.precision = static_cast<std::uint8_t>(8 + below(50));
    if (c.type == decimal || c.type == time || timed) c.scale = static_cast<std::uint8_t>(below(7));
    if (is_long(c.type)) c.size_limit = std::array<std::uint32_t, 4>{0, 255, 65535, 16777215}[below(4)];
    if (below(2) == 0 && sized) c.default_value = any_text() + std::string(is_binary(c.type) * below(2), '\0');
    if (below(2) == 0 && c.type <= decimal) c.default_value = "7";
    if (c.type == varchar && below(2) == 0) c.default_value.reset(), add_members(&c);
    if (c.type == meta::Type::text && c.size_limit == 0 && below(2) == 0) c.domain = meta::Domain::json;
    if (c.domain != meta::Domain::json) set_collation(&c, collation(), c.length);
    c.now_by_default = timed && below(2) == 0;
    c.now_on_update = timed && below(2) == 0;
    c.nullable = below(2) == 0;
    if (below(4) == 0) c.comment = any_text();
    return c;
  }

  void add_keys(meta::Table* t) {
    const auto any = [&] { return static_cast<std::uint16_t>(below(t->columns.size())); };
    for (int i = 0; i < 3; i++) {
      const std::uint16_t c = any();
      const bool cut = is_long(t->columns[c].type) || (declared_length(t->columns[c]) >= 20 && below(2) == 0);
      const auto prefix = static_cast<std::uint16_t>(cut ? 1 + below(9) : 0);
      const std::string index = below(2) == 0 ? t->columns[c].name : name(fmt::format("i{}", i));
      if (below(3) == 0) t->ordered.push_back({index, {{c, below(2) == 0, prefix}}});
      if (below(3) == 0) t->unique.push_back({index, {c}, 0, std::vector<std::uint16_t>(cut, prefix)});
    }
    if (below(3) == 0) t->foreign.push_back({name("f"), {any()}, name("p"), {name("k")}, meta::Action::cascade});
    if (below(3) == 0) return add_hidden_key(t);
    t->primary_key = {any()};
    meta::Column& key = t->columns[t->primary_key[0]];
    key.nullable = false;
    key.auto_increment = is_integer(key.type) && !key.default_value && below(2) == 0;
    if (below(4) == 0) t->distribution_key = t->primary_key;
  }

  std::mt19937 random_;
};

}  // namespace

TEST_CASE("SHOW CREATE TABLE prints what creates the same table again") {
  int valid = 0;
  for (unsigned seed = 1; seed <= 1500; seed++) {
    const meta::Table t = TableDraw(seed).table();
    if (meta::check_definition(t)) continue;
    valid++;
    const std::string statement = sql::create_statement(t);
    INFO("seed " << seed << ": " << statement);
    REQUIRE(sql::statement_end(statement + "; x") == statement.size() + 1);
    const auto again = sql::parse_create_table(sql::without_mysql_comments(statement));
    REQUIRE(again.failure().text == "");
    REQUIRE(again->table == t);
  }
  CHECK(valid > 400);
}

TEST_CASE("MySQL's types and attributes are understood") {
  const auto [written, meant] = GENERATE(table<const char*, const char*>({
      {"int(10) unsigned zerofill default '0'", "int unsigned DEFAULT '0'"},
      {"SERIAL", "bigint unsigned NOT NULL AUTO_INCREMENT, UNIQUE (\"c\")"},
      {"bit(3) NOT NULL DEFAULT b'101'", "bit(3) NOT NULL DEFAULT '5'"},
      {"smallint DEFAULT 0x1f", "smallint DEFAULT '31'"},
      {"binary(2) DEFAULT x'6100'", "binary(2) DEFAULT 0x6100"},
      {"decimal(5,2) DEFAULT -1.50", "decimal(5,2) DEFAULT '-1.50'"},
      {"datetime DEFAULT 0", "datetime DEFAULT '0000-00-00 00:00:00'"},
      {"timestamp(3) NULL DEFAULT current_timestamp(3) ON UPDATE now(3)",
       "timestamp(3) DEFAULT CURRENT_TIMESTAMP ON UPDATE CURRENT_TIMESTAMP"},
      {"datetime DEFAULT (CURRENT_TIMESTAMP)", "datetime DEFAULT CURRENT_TIMESTAMP"},
      {"character varying(9) DEFAULT \"a\" COMMENT 'it''s'", "varchar(9) DEFAULT 'a' COMMENT 'it''s'"},
      {"nchar(2) DEFAULT _utf8mb3'ab'", "char(2) CHARACTER SET utf8mb3 COLLATE utf8mb3_general_ci DEFAULT 'ab'"},
      {"varchar(9) CHARSET latin1 BINARY", "varchar(9) CHARACTER SET latin1 COLLATE latin1_bin"},
      {"varchar(9) CHARACTER SET binary", "varbinary(9)"},
      {"text(100) COLLATE ascii_bin", "tinytext CHARACTER SET ascii COLLATE ascii_bin"},
      {"set('a','b ') COLLATE latin1_swedish_ci DEFAULT 'B,a'",
       "set('a','b') CHARACTER SET latin1 COLLATE latin1_swedish_ci DEFAULT 'a,b'"},
      {"longtext", "text"},
      {"varchar(64000) COLLATE latin1_bin", "text CHARACTER SET latin1 COLLATE latin1_bin"},
      {"long varbinary", "blob"},
      {"mediumblob(16777215)", "mediumblob(16777215)"},
      {"json /*!50606 STORAGE DISK COLUMN_FORMAT DYNAMIC */ /*!80023 INVISIBLE */ # why not\n", "json STORAGE DISK"},
      {"varchar(9), PRIMARY KEY (c(3))", "varchar(9) NOT NULL, UNIQUE \"PRIMARY\" (\"c\"(3))"},
      {"int, PRIMARY KEY USING BTREE (c)", "int NOT NULL, PRIMARY KEY (\"c\"), INDEX \"PRIMARY\" (\"c\")"},
      {"int, CONSTRAINT UNIQUE KEY u (c) USING HASH", "int, UNIQUE \"u\" (\"c\")"},
      {"char, CHECK (c <> _utf8mb4'x')", "char(1), CONSTRAINT \"t_chk_1\" CHECK (c <> 'x')"},
  }));
  CHECK(column_of(written) == meant);
}

TEST_CASE("columns inherit the character set of their table, and tables that of their database") {
  const auto t = sql::parse_create_table("CREATE TABLE t (a VARCHAR(5), b TEXT, c BLOB, d LONGTEXT, e CHAR BINARY)",
                                         {.home = {"", meta::Collation::utf8mb4_unicode_ci}});
  REQUIRE(t);
  const auto& c = t->table.columns;
  CHECK((c[0].collation == meta::Collation::utf8mb4_unicode_ci && c[0].characters == 5));
  CHECK((c[1].size_limit == 65535 && c[2].size_limit == 65535 && c[3].size_limit == 0));
  CHECK(c[4].collation == meta::Collation::utf8mb4_bin);
  CHECK(column_of("varchar(5)", "DEFAULT CHARSET=binary") == "varbinary(5)");
  CHECK(column_of("char CHARSET utf8", "COLLATE=utf8_bin") ==
        "char(1) CHARACTER SET utf8mb3 COLLATE utf8mb3_general_ci");
}

TEST_CASE("what cannot work is refused by its name") {
  const auto [written, why] = GENERATE(table<const char*, const char*>({
      {"text, FULLTEXT KEY f (c)", "FULLTEXT"},
      {"blob, SPATIAL INDEX (c)", "SPATIAL"},
      {"point", "SPATIAL"},
      {"int GENERATED ALWAYS AS (1) STORED", "GENERATED"},
      {"int AS (1)", "GENERATED"},
      {"char COLLATE klingon_ci", "klingon_ci"},
      {"char CHARSET latin1 COLLATE utf8mb4_bin", "does not belong"},
      {"char(2) CHARSET ascii DEFAULT 'é'", "not a value"},
      {"enum('a','A') CHARSET ascii", "twice"},
      {"enum('a') DEFAULT 'b'", "not a value"},
      {"enum()", "write ENUM"},
      {"set('a,b')", "comma"},
      {"json DEFAULT '{'", "not a value"},
      {"int ON UPDATE CURRENT_TIMESTAMP", "DATETIME or TIMESTAMP"},
      {"datetime PRIMARY KEY ON UPDATE CURRENT_TIMESTAMP", "primary key"},
      {"int, KEY (c) USING RTREE", "RTREE"},
      {"int COMMENT 'open", "quote"},
  }));
  CHECK_THAT(column_of(written), Catch::StartsWith("ERROR") && Contains(why));
}

TEST_CASE("table options work or draw a warning") {
  CHECK(warnings_of("(a INT PRIMARY KEY) ENGINE NDBCLUSTER, AUTO_INCREMENT 5 CHARSET utf8 STORAGE MEMORY").empty());
  CHECK_THAT(
      printed("CREATE TABLE t (a INT, b INT, PRIMARY KEY (a, b)) COMMENT 'Mine. NDB_TABLE=FULLY_REPLICATED=1' "
              "/*!50100 PARTITION BY LINEAR KEY ALGORITHM=2 (b) */"),
      Catch::EndsWith("COMMENT='Mine. NDB_TABLE=FULLY_REPLICATED=1' FULLY_REPLICATED=1 PARTITION BY KEY (\"b\")"));
  const auto [option, warning] = GENERATE(table<const char*, const char*>({
      {"ENGINE=InnoDB", "InnoDB"},
      {"MAX_ROWS=5000 MIN_ROWS 1", "MAX_ROWS"},
      {"ROW_FORMAT=DYNAMIC", "ROW_FORMAT"},
      {"TABLESPACE innodb_system", "innodb_system has no effect"},
      {"COMMENT='NDB_TABLE=NOLOGGING=1,READ_BACKUP=1'", "READ_BACKUP"},
      {"COLLATE utf8mb4_0900_ai_ci", "nearest"},
      {"PARTITION BY KEY () PARTITIONS 4", "PARTITIONS"},
      {"PARTITION BY RANGE (a) (PARTITION p VALUES LESS THAN (5))", "RANGE"},
      {"COMMENT='NDB_TABLE=SPEED=1'", "ERROR NDB_TABLE= has no option 'SPEED'"},
      {"SPEED=1", "ERROR 'SPEED=1' has no meaning"},
  }));
  CHECK_THAT(warnings_of(std::string("(a INT PRIMARY KEY) ") + option), Contains(warning));
}

TEST_CASE("ALTER TABLE adds and drops primary keys, converts text, and obeys ALGORITHM") {
  tests::SqlWorld w;
  REQUIRE(w.sql("CREATE TABLE k (a INT PRIMARY KEY, s CHAR(3), j JSON); CREATE TABLE h (a INT, b INT UNIQUE)").empty());
  REQUIRE(w.sql("ALTER TABLE h ADD c INT AFTER b, ALGORITHM=INSTANT, LOCK=NONE; ALTER TABLE h ADD INDEX (c)").empty());
  const auto after = [&](const std::string& change) {
    const auto a = sql::parse_alter("ALTER TABLE " + change, *w.cluster->catalog(), "");
    return a ? sql::create_statement(a->definition) : "ERROR " + a.failure().sentence();
  };
  CHECK(after("k DROP PRIMARY KEY") == R"(CREATE TABLE "k" ("a" int NOT NULL, "s" char(3), "j" json))");
  CHECK(after("h ADD PRIMARY KEY (c)") == R"(CREATE TABLE "h" ("a" int, "b" int, "c" int NOT NULL, )"
                                          R"(PRIMARY KEY ("c"), UNIQUE ("b"), INDEX "c" ("c")))");
  CHECK_THAT(after("h DROP PRIMARY KEY"), Contains("has no primary key"));
  CHECK_THAT(after("h DROP \"$PK\""), Contains("no column"));
  CHECK_THAT(after("h ADD d INT FIRST"), Contains("cannot move"));
  CHECK_THAT(after("k CONVERT TO CHARACTER SET latin1"), Contains(R"("s" char(3), "j" json)") && Contains("=latin1"));
  CHECK_THAT(after("k CHARSET=latin1"), Contains(R"("s" char(3) CHARACTER SET NONE)"));
  CHECK_THAT(after("k COMMENT 'x', ALGORITHM=INSTANT"), Contains("COMMENT='x'"));
  CHECK_THAT(after("k ADD INDEX (s), ALGORITHM=INSTANT"), Contains("reads all rows"));
  CHECK_THAT(after("k ADD INDEX (s), ALGORITHM=NOCOPY"), Contains("INDEX \"s\""));
  CHECK_THAT(after("k ALGORITHM=NOCOPY, DROP s"), Contains("copies all rows"));
  CHECK_THAT(after("k ALGORITHM=FAST, DROP s"), Contains("ALGORITHM is one of"));
  CHECK(w.sql("CREATE INDEX i USING BTREE ON k (s) ALGORITHM=INPLACE LOCK=SHARED; SHOW WARNINGS").starts_with("LOCK"));
  CHECK_THAT(w.sql("CREATE FULLTEXT INDEX f ON k (s)"), Contains("FULLTEXT indexes are not supported"));
}
