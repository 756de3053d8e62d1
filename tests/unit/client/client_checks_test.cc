// The management server accepts a CHECK from clients that nobody trusts, and others print and run it.
#include "client/constraints/checks.h"

#include <catch2/catch.hpp>

using namespace ndb;

TEST_CASE("a check is a single expression without parameters or dangerous functions") {
  const auto accepted = [](const char* expression) {
    meta::Table t;
    t.checks.emplace_back().expression = expression;
    return !client::Checks::admit(t);
  };
  for (const char* good : {"1", "(1) OR (2)", "';' <> ')' -- so", "CASE WHEN 1 THEN 2 END /* ) */"})
    CHECK(accepted(good));
  for (const char* bad : {"1); DROP TABLE t; --", "1) OR (1", "1) /*", "1 THEN 1 END; SELECT (1", "$a(;)", "?",
                          "fts3_tokenizer('simple')", "(SELECT 1)"}) {
    INFO(bad);
    CHECK_FALSE(accepted(bad));
  }
}

TEST_CASE("a check may search, but not for long") {
  meta::Table t;
  const auto trouble = [&](std::string expression) {
    t.checks = {{"c", std::move(expression), {}}};
    const Failure refused = client::Checks::admit(t);
    return (refused ? refused : client::Checks(t).test({}, {})).text;
  };
  for (const char* holds : {"instr('abc', 'c') = 3", "instr(x'0001', x'01') = 2", "instr(1234, 3) = 3",
                            "replace('aba', 'a', 'cc') = 'ccbcc'", "trim('xax', 'x') || trim(' b ') = 'ab'",
                            "ltrim('xax', 'x') || rtrim('xax', 'x') = 'axxa'", "'Abc' LIKE 'a%'", "'abc' NOT GLOB 'A*'",
                            "'a%' LIKE 'a!%' ESCAPE '!'", "(NULL LIKE 'a') IS NULL"}) {
    CHECK(trouble(holds) == "");
    CHECK_THAT(trouble(std::string("NOT (") + holds + ")"), Catch::Contains("fails: NOT"));
  }
  CHECK_THAT(trouble("trim(hex(zeroblob(20000)), replace(hex(zeroblob(20000)), '0', '1') || '0') = ''"),
             Catch::Contains("too long patterns"));
  std::string many = "1";
  for (int i = 0; i < 20; i++) many += " AND instr(hex(zeroblob(500)), hex(zeroblob(500)))";
  CHECK_THAT(trouble(many), Catch::Contains("too long patterns"));
  std::string json = "1", paths;
  for (int i = 0; i < 17; i++) {
    CHECK(trouble(json) == "");
    json += i % 2 == 0 ? " AND '[1]' ->> 0" : " AND json_valid('1')";
    paths += ", '$'";
  }
  CHECK_THAT(trouble(json), Catch::Contains("JSON functions"));
  CHECK_THAT(trouble("json_extract('1'" + paths + ")"), Catch::Contains("too many arguments"));
  CHECK_THAT(trouble("1" + std::string(20000, ' ')), Catch::Contains("bytes together"));
}
