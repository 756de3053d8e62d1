// Long keys, prefixes and collations in definitions.
#include "meta/keys.h"
#include "meta/old_levels.h"
#include "unit/meta/meta_story.h"

namespace {

using namespace ndb;
using namespace ndb::meta;

Table keyed_by_text(Collation collation, std::uint32_t characters) {
  Table t = test::table_named("t");
  t.columns[0].type = Type::varchar;
  set_collation(t.columns.data(), collation, characters);
  return t;
}

test::Story cluster_at(std::uint8_t level) {
  test::Story s = test::small_cluster(2);
  s.c.feature_level = level;
  return s;
}

AlterTable adding(OrderedIndex index) {
  AlterTable x;
  x.table = "t";
  x.index = std::move(index);
  return x;
}

}  // namespace

TEST_CASE("collations have names, and MySQL 8's default has a nearest one") {
  CHECK(collation_named("UTF8_General_CI")->collation == Collation::utf8mb3_general_ci);
  CHECK(collation_numbered(8)->collation == default_collation(*charset_named("latin1")));
  CHECK(collation_named("utf8mb4_bin")->warning.empty());
  CHECK(collation_named("utf8mb4_0900_ai_ci")->collation == Collation::utf8mb4_uca1400_nopad_ai_ci);
  CHECK(collation_numbered(255)->collation == Collation::utf8mb4_uca1400_nopad_ai_ci);
  CHECK_FALSE(collation_named("utf8mb4_0900_ai_ci")->warning.empty());
  CHECK(collation_named("ascii_klingon_ci").failure().text ==
        "collation \"ascii_klingon_ci\" is unknown; ascii has ascii_general_ci, ascii_bin");
  CHECK_FALSE(collation_numbered(0));
}

TEST_CASE("a key has 3072 bytes as MySQL counts them") {
  const std::pair<Collation, std::uint32_t> longest[] = {{Collation::none, 3072},
                                                         {Collation::latin1_bin, 3072},
                                                         {Collation::utf8mb3_bin, 1024},
                                                         {Collation::utf8mb4_general_ci, 768}};
  for (const auto& [collation, characters] : longest) {
    Table t = keyed_by_text(collation, characters);
    t.columns[1] = t.columns[0];
    t.columns[1].name = "v";
    t.unique = {{"u", {1}}};
    t.ordered = {{"i", {{1}}}};
    CHECK_FALSE(check_definition(t));
    CHECK(key_bytes_max(t) <= limits::kKeyBytesMax);
    CHECK(check_definition(keyed_by_text(collation, characters + 1)).text.ends_with("bytes, more than 3072"));
  }
}

TEST_CASE("long keys and floating-point numbers in unique ones need level 9") {
  Table long_key = keyed_by_text(Collation::none, 1023), real = test::table_named("t"), long_index = real;
  real.columns[1] = {.name = "v", .type = Type::float64};
  real.unique = {{"u", {1}}};
  long_index.columns[1].length = 3071;
  long_index.ordered = {{"i", {{1}}}};
  for (const Table& t : {long_key, real, long_index}) {
    cluster_at(kLevelWithLongKeys - 1).refused(Error::illegal_change, CreateTable{t});
    cluster_at(kLevelWithLongKeys).ok(CreateTable{t});
    CHECK(has_long_keys(t));
  }
  CHECK_FALSE(has_long_keys(keyed_by_text(Collation::none, 1022)));
  test::Story s = cluster_at(kLevelWithLongKeys - 1);
  const OrderedIndex index = std::exchange(long_index.ordered, {}).front();
  s.ok(CreateTable{long_index});
  s.refused(Error::illegal_change, adding(index));
}

TEST_CASE("a prefix belongs to a string, and on TEXT it needs a rebuild") {
  Table t = test::table_named("t");
  t.ordered = {{"i", {{0, false, 4}}}};
  CHECK(check_definition(t).text == "index \"i\": column \"id\" of type bigint has no prefix");
  t.ordered = {{"i", {{1, false, 101}}}};
  CHECK(check_definition(t).text == "index \"i\": the prefix of column \"v\" is longer than the column");
  t.columns[1] = {.name = "v", .type = Type::text};
  test::Story s = cluster_at(kNewestLevel);
  s.ok(CreateTable{t});
  s.ok(adding({"shorter", {{1, false, 50}}}));
  s.refused(Error::illegal_change, adding({"longer", {{1, false, 102}}}));
}

TEST_CASE("a unique index on a prefix of the primary key holds the whole key, too") {
  const Table t = keyed_by_text(Collation::utf8mb4_bin, 100), hidden = hidden_table(t, {"u", {0}, 0, {10}});
  REQUIRE(hidden.columns.size() == 2);
  CHECK(hidden.columns[0].characters == 10);
  CHECK(hidden.columns[1] == t.columns[0]);
}
