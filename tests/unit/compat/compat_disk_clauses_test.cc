// NDB's words about Disk Data in queries for MariaDB.
#include <catch2/catch.hpp>

#include "compat/disk_clauses.h"

using namespace ndb;

namespace {
std::string plainly(const std::string& query) { return compat::rewrite_query(query, {}).value_or("unchanged"); }
}  // namespace

TEST_CASE("the storage of a column becomes an option of the engine, and that of a table stays") {
  CHECK(plainly("CREATE TABLE t (a INT STORAGE DISK, b INT storage memory) STORAGE DISK") ==
        "CREATE TABLE t (a INT `STORAGE`=DISK, b INT `STORAGE`=memory) STORAGE DISK");
  CHECK(plainly("ALTER TABLE d.t STORAGE DISK, MODIFY a INT STORAGE MEMORY, STORAGE DISK") ==
        "ALTER TABLE d.t STORAGE DISK, MODIFY a INT `STORAGE`=MEMORY, STORAGE DISK");
  CHECK(plainly("CREATE TABLE t (a INT /*!50606 STORAGE DISK COLUMN_FORMAT FIXED */)") ==
        "CREATE TABLE t (a INT /*!50606 `STORAGE`=DISK                     */)");
  CHECK(plainly("DO 1; ALTER TABLE t ADD a INT STORAGE DISK") == "DO 1; ALTER TABLE t ADD a INT `STORAGE`=D ");
  for (const char* other : {"ALTER TABLE t CHANGE storage disk INT", "CREATE TABLE t (a INT COMMENT 'STORAGE DISK')",
                            "CREATE TABLE t (a INT) SELECT storage disk FROM u", "ALTER TABLE storage STORAGE DISK",
                            "CREATE TABLE t (a INT /*!80000 STORAGE DISK */)"})
    CHECK(plainly(other) == "unchanged");
}

TEST_CASE("a statement about a tablespace becomes an assignment, if it is the whole query") {
  CHECK(plainly(" DROP TABLESPACE a") == " SET ndb_disk_data = X'44524f50205441424c4553504143452061'");
  CHECK(plainly("alter logfile group a").starts_with("SET ndb_disk_data"));
  for (const char* other : {"DROP TABLESPACE a; DO 1", "ALTER TABLE t DISCARD TABLESPACE", "DROP TABLE tablespace"})
    CHECK(plainly(other) == "unchanged");
}

TEST_CASE("the name of a tablespace is found among the options of a table") {
  const auto name = [](const char* statement) { return compat::tablespace_in(statement, {}).value_or("none"); };
  CHECK(name("CREATE TABLE t (tablespace INT) /*!50100 TABLESPACE `a``b` STORAGE DISK */") == "a`b");
  CHECK(name("ALTER TABLE t ADD tablespace INT, TABLESPACE ts") == "ts");
  for (const char* other : {"ALTER TABLE t ADD tablespace INT", "ALTER TABLE t RENAME COLUMN tablespace TO a",
                            "CREATE TABLE tablespace LIKE u", "CREATE TABLE t SELECT tablespace x FROM u",
                            "ALTER TABLE t COMMENT 'TABLESPACE x'; ALTER TABLE u TABLESPACE y"})
    CHECK(name(other) == "none");
}
