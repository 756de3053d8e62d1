#include <catch2/catch.hpp>

#include "replay/qualifiers.h"

using namespace ndb;

namespace {

std::string renamed(std::string_view sql, const compat::Lexis& lexis = {}) {
  const restore::Renaming renaming{
      {{"d", "e"}, {"new", "d"}}, {{"d", "t"}, {"d", "both"}, {"new", "t"}}, {"c", "both"}};
  const auto result = restore::rename_qualifiers(sql, renaming, lexis);
  return result ? *result : "refused";
}

}  // namespace

TEST_CASE("a database is renamed in each spelling, and once") {
  CHECK(renamed("SELECT d.f(D . t.c) FROM `d`.t, new.t") == "SELECT `e`.f(`e` . t.c) FROM `e`.t, `d`.t");
  CHECK(renamed("CALL \"d\".p", {.ansi_quotes = true}) == "CALL `e`.p");
  CHECK(renamed("SET a = 1; DO 'it\\'s', d.f()") == "SET a = 1; DO 'it\\'s', `e`.f()");
  CHECK(renamed("DO '\\', d.f()", {.backslash_escapes = false}) == "DO '\\', `e`.f()");
}

TEST_CASE("literals, comments, variables, tables and aliases keep the database's name") {
  for (const char* sql : {"SELECT 'd.t', \"d.t\" /* d.t */", "SET @d.t = NEW.c", "SELECT x.d.c, d.*, d.c FROM x.d"})
    CHECK(renamed(sql) == sql);
  CHECK(renamed("SELECT d.c FROM (d.both d), d.t") == "SELECT d.c FROM (`e`.both d), `e`.t");
}

TEST_CASE("SQL that might still reach the old database is refused") {
  CHECK(renamed("SELECT 1 FROM t d, d.both") == "refused");
  CHECK(renamed("PREPARE s FROM 'DELETE FROM `d`.t'; EXECUTE s") == "refused");
  CHECK(renamed("SELECT 'open, d.t") == "refused");
  CHECK(renamed("EXECUTE IMMEDIATE 'DELETE FROM old.t'") != "refused");
}
