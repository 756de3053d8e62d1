// Statements about tablespaces, and STORAGE in definitions.
#include <catch2/catch.hpp>

#include "sql/ddl/definition.h"
#include "sql/ddl/disk_statements.h"

using namespace ndb;

namespace {
std::string understood(const std::string& statement) {
  const auto parsed = sql::parse_disk_statement(statement);
  return parsed ? statement_of(parsed->change) : "ERROR " + parsed.failure().sentence();
}
}  // namespace

TEST_CASE("NDB's statements about tablespaces are read, and print as what they mean") {
  const auto [written, meant] = GENERATE(table<const char*, const char*>({
      {"create tablespace `a b` add datafile \"x'.dat\" use logfile group lg extent_size=1m, initial_size 2048M "
       "autoextend_size 1 G max_size=1T nodegroup=0 wait comment='c' storage engine ndbcluster;",
       "CREATE TABLESPACE `a b` ADD DATAFILE 'x''.dat' USE LOGFILE GROUP lg EXTENT_SIZE 1M INITIAL_SIZE 2G "
       "AUTOEXTEND_SIZE 1G MAX_SIZE 1024G ENGINE=NDB"},
      {"ALTER TABLESPACE s DROP DATAFILE 'f' NO_WAIT", "ALTER TABLESPACE s DROP DATAFILE 'f' ENGINE=NDB"},
      {"ALTER TABLESPACE s MAX_SIZE 1048577", "ALTER TABLESPACE s MAX_SIZE 1048577 ENGINE=NDB"},
      {"CREATE LOGFILE GROUP g ADD UNDOFILE 'u' UNDO_BUFFER_SIZE 8M REDO_BUFFER_SIZE 1M",
       "CREATE LOGFILE GROUP g ADD UNDOFILE 'u' UNDO_BUFFER_SIZE 8M ENGINE=NDB"},
      {"DROP LOGFILE GROUP IF EXISTS g", "DROP LOGFILE GROUP g ENGINE=NDB"},
  }));
  CHECK(sql::is_about_disk_objects(written));
  CHECK(understood(written) == meant);
  CHECK(understood(meant) == meant);
}

TEST_CASE("a wrong statement about a tablespace gets its reason") {
  const auto [written, reason] = GENERATE(table<const char*, const char*>({
      {"CREATE TABLESPACE s", "ADD DATAFILE"},
      {"CREATE TABLESPACE s ADD DATAFILE f", "in quotes"},
      {"ALTER TABLESPACE s", "ALTER TABLESPACE takes"},
      {"ALTER TABLESPACE s ADD DATAFILE 'f' INITIAL_SIZE 0", "takes a size"},
      {"ALTER TABLESPACE s ADD DATAFILE 'f' INITIAL_SIZE 1.5G", "takes a size"},
      {"ALTER TABLESPACE s MAX_SIZE 99999999999T", "takes a size"},
      {"DROP TABLESPACE s ENGINE=InnoDB", "take ENGINE=NDB"},
      {"DROP TABLESPACE", "a name is missing"},
  }));
  CHECK_THAT(understood(written), Catch::StartsWith("ERROR") && Catch::Contains(reason));
}

TEST_CASE("tables and columns keep their STORAGE, also as MariaDB prints it") {
  const auto parsed = sql::parse_create_table(
      "CREATE TABLE t (a INT PRIMARY KEY STORAGE DISK, b INT `STORAGE`=MEMORY, c TEXT) TABLESPACE=ts STORAGE DISK");
  REQUIRE(parsed.ok());
  CHECK(sql::create_statement(parsed->table) ==
        R"(CREATE TABLE "t" ("a" int NOT NULL STORAGE DISK, "b" int STORAGE MEMORY, "c" text, PRIMARY KEY ("a")))"
        R"( TABLESPACE "ts" STORAGE DISK)");
  CHECK(columns_for_disk(parsed->table) == std::vector<std::uint16_t>{2});
  CHECK(parsed->warnings == std::vector<std::string>{"column 'a' stays in memory, because it is in a key or an index"});
}
