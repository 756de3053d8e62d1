#include <catch2/catch.hpp>

#include "compat/rewriter.h"

using namespace ndb;

namespace {

// With single blanks, for the eye.
std::string rewritten(const std::string& query, const compat::Lexis& lexis = {}) {
  std::string plain = compat::rewrite_query(query, lexis).value_or("unchanged");
  const std::string padding(15, ' ');
  for (std::size_t at = 0; (at = plain.find(padding)) != std::string::npos;) plain.erase(at, padding.size());
  return plain;
}

}  // namespace

TEST_CASE("REORGANIZE PARTITION becomes FORCE") {
  CHECK(rewritten("ALTER TABLE t ALGORITHM=INPLACE, REORGANIZE PARTITION") == "ALTER TABLE t ALGORITHM=INPLACE, FORCE");
  CHECK(rewritten("alter online table `a b`.t reorganize partition") == "alter online table `a b`.t FORCE");
  CHECK(rewritten("/* x */ ALTER TABLE t WAIT 3 REORGANIZE PARTITION, LOCK NONE -- y") ==
        "/* x */ ALTER TABLE t WAIT 3 FORCE, LOCK NONE -- y");
  CHECK(rewritten("ALTER TABLE t REORGANIZE/*a*/PARTITION") == "ALTER TABLE t FORCE     /*a*/         ");
  for (const char* other : {"ALTER TABLE t REORGANIZE PARTITION p0 INTO (PARTITION p1)", "ALTER TABLE t LOCK=NONE",
                            "ALTER TABLE t ADD c INT, REORGANIZE PARTITION", "ALTER TABLE REORGANIZE PARTITION", ""})
    CHECK(rewritten(other) == "unchanged");
}

TEST_CASE("a query of several statements keeps its length") {
  const std::string query =
      "CREATE TABLE t (a INT) ENGINE=NDB; ALTER TABLE t REORGANIZE PARTITION;SELECT ';'; "
      "ALTER TABLE u REORGANIZE PARTITION";
  CHECK(rewritten(query) == "CREATE TABLE t (a INT) ENGINE=NDB; ALTER TABLE t FORCE;SELECT ';'; ALTER TABLE u FORCE");
  CHECK(compat::rewrite_query(query, {})->size() == query.size());
}

TEST_CASE("literals, quoted names and comments stay as they are") {
  const std::string inner = "; ALTER TABLE t REORGANIZE PARTITION;";
  using Around = std::pair<const char*, const char*>;
  for (const auto& [before, after] : {Around{"'", "'"},
                                      {"\"", "\""},
                                      {"`", "`"},
                                      {"'''", "'"},
                                      {"'\\'", "'"},
                                      {"/*", "*/"},
                                      {"/*!", "*/"},
                                      {"-- ", ""},
                                      {"#", ""},
                                      {"[", "]"},
                                      {"'", ""},
                                      {"/*! '*/", "' */"}}) {
    CAPTURE(before);
    CHECK(rewritten(std::string("SELECT ") + before + inner + after) == "unchanged");
  }
  CHECK(rewritten("SELECT 1--1" + inner) != "unchanged");
  CHECK(rewritten("/*!40103 SET TIME_ZONE='+00:00' */" + inner) != "unchanged");

  SECTION("by the settings of the session") {
    CHECK(rewritten("SELECT '\\'" + inner, {.backslash_escapes = false}) != "unchanged");
    CHECK(rewritten("SELECT '\\', '" + inner + "'", {.backslash_escapes = false}) == "unchanged");
    CHECK(rewritten("SELECT \"\\\", \"" + inner + "\"", {.ansi_quotes = true}) == "unchanged");
    CHECK(rewritten("SELECT '\x95\\', '" + inner + "'", {.ascii_in_characters = true}) == "unchanged");
  }
  SECTION("and if the query itself changes them") {
    CHECK(rewritten("SET sql_mode=NO_BACKSLASH_ESCAPES; SELECT '\\', '" + inner + "'") == "unchanged");
    CHECK(rewritten("SET NAMES sjis; SELECT '\x95\\', '" + inner + "'") == "unchanged");
  }
}

TEST_CASE("a query beyond the limit stays as it is") {
  std::string query = "ALTER TABLE t REORGANIZE PARTITION";
  query.resize(compat::kRewrittenBytesMax, ' ');
  CHECK(compat::rewrite_query(query, {}).has_value());
  CHECK(!compat::rewrite_query(query + " ", {}).has_value());
}
