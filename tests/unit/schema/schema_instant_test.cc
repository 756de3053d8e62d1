// Changes of columns that keep the table and its rows.
#include "client/filled_columns.h"
#include "meta/apply/apply_rules.h"
#include "meta/declared.h"
#include "meta/joined_columns.h"
#include "meta/widening.h"
#include "meta/word_table.h"
#include "schema/instant.h"
#include "meta/server_image.h"
#include "store/sort_order.h"
#include "store/text.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::meta;
using namespace ndb::meta::test;

namespace {

using Names = std::vector<std::string>;

Story story_with(const Table& t) {
  Story s = small_cluster();
  s.c.feature_level = kNewestLevel;
  s.ok(CreateTable{t});
  return s;
}

Table of_integers(const Names& names) {
  Table t;
  t.name = "t";
  for (const std::string& name : names) t.columns.push_back({.name = name, .nullable = false, .default_value = "7"});
  t.primary_key = {static_cast<std::uint16_t>(t.column("id"))};
  return t;
}

Table change_instantly(Story& s, const Table& wanted) {
  const Table old = *s.c.table("t");
  const auto kept = schema::keeping_places(old, *schema::change_by_names(old, wanted));
  REQUIRE(kept);
  REQUIRE(s.ok(ChangeTable{"t", kept.value_or(TableChange{})}).ids.empty());
  Table t = *s.c.table("t");
  REQUIRE(t.id == old.id);
  REQUIRE(rules::as_defined(as_declared(t)) == wanted);
  REQUIRE(schema::signature_of(t, true) == schema::signature_of(wanted, true));
  return t;
}

Column enum_of(const Names& members) {
  return {.name = "e", .type = Type::varchar, .length = 2, .domain = Domain::enumeration, .members = members};
}

}  // namespace

TEST_CASE("columns are dropped, added and moved in place, and no old value returns") {
  Story s = story_with(of_integers({"id", "a", "b"}));
  Writer old_row;
  const std::vector values{store::Value::of_int(1), store::Value::of_int(2), store::Value::of_int(3)};
  REQUIRE(store::RowShape::make(*s.c.table("t"))->encode(values, old_row) == Error::ok);
  const auto row_after = [&](const Names& names) {
    const Table t = change_instantly(s, of_integers(names));
    std::string row;
    for (const std::uint16_t c : declared_columns(t))
      row += std::to_string(store::RowShape::make(t)->get(old_row.view(), c).i);
    return row;
  };
  CHECK(row_after({"b", "id", "a"}) == "312");
  CHECK(row_after({"id", "a", "b"}) == "123");
  CHECK(is_stored_as_declared(*s.c.table("t")));
  CHECK(row_after({"c", "id", "b"}) == "713");
  CHECK(row_after({"b", "a", "id"}) == "371");

  const Table t = *s.c.table("t");
  const std::vector<store::Value> all = client::with_all_columns(t, values);
  CHECK((all.size() == 5 && all[0].i == 3 && all[2].i == 1 && all[4].i == 2));
  CHECK(client::with_all_columns(t, std::span(values).first(2)).empty());
  CHECK(schema::cost_of(t, *schema::change_to_declared(t)) == schema::Cost::rebuilds);
}

TEST_CASE("a dropped column of each type has a default, and is blanked with it") {
  const auto type = static_cast<Type>(GENERATE(range(1, static_cast<int>(Type::blob) + 1)));
  const bool is_added = GENERATE(false, true);
  INFO(name_of(type));
  Column c{.name = "c", .type = type, .length = is_long(type) ? 0u : 20u, .precision = 9, .nullable = false};
  c.default_value = type == Type::year ? "2001" : "1";
  if (type == Type::time) c.default_value = "01:02:03";
  if (type == Type::date) c.default_value = "2001-02-03";
  if (type == Type::datetime || type == Type::timestamp) c.default_value = "2001-02-03 04:05:06";
  Table with = of_integers({"id"});
  with.columns.push_back(c);
  Story s = story_with(is_added ? of_integers({"id"}) : with);
  const auto row_of_defaults = [](const Table& t) {
    std::vector values(2, store::Value::of_int(1));
    std::string scratch;
    const std::string text = t.columns[1].default_value.value_or("none");
    REQUIRE(store::value_from_text(t.columns[1], text, &values[1], &scratch) == Error::ok);
    Writer image;
    REQUIRE(store::RowShape::make(t)->encode(values, image) == Error::ok);
    return std::string(image.view());
  };
  const std::string old_row = row_of_defaults(change_instantly(s, with));
  const Table t = change_instantly(s, of_integers({"id"}));
  Writer room;
  CHECK(row_of_defaults(t) != old_row);
  CHECK(store::RowShape::make(t)->blanked(old_row, room) == row_of_defaults(t));
}

TEST_CASE("a row is blanked whether it is full, older than the definition or newer") {
  const auto shape_with = [](std::uint16_t added) {
    Table t = of_integers({"id"});
    t.columns.insert(t.columns.end(), {{.name = "body", .type = Type::blob}, {.name = "$dropped column 2"}});
    t.columns.resize(2u + added, {.name = "more", .old_rows = "four"});
    t.added = added;
    return *store::RowShape::make(t);
  };
  const auto row_with = [&](const store::Value& dropped) {
    const std::string body(limits::kRowBytesMax - 22, 'b');
    Writer image;
    const store::Value one = store::Value::of_int(1);
    REQUIRE(shape_with(2).encode(std::vector{one, store::Value::of_bytes(body), dropped, one}, image) == Error::ok);
    return std::string(image.view());
  };
  const std::string full = row_with(store::Value::of_int(42));
  REQUIRE(full.size() == limits::kRowBytesMax);
  Writer room;
  CHECK((shape_with(1).blanked(full, room) == row_with({})));
  CHECK((shape_with(9).blanked(full, room) == row_with({})));
}

TEST_CASE("a table without room for another dropped column is rebuilt") {
  Table t = table_named("t"), next = t;
  t.columns[1].length = next.columns[1].length = 20'000;
  next.columns[1].name = "w";
  CHECK_FALSE(schema::keeping_places(t, *schema::change_by_names(t, next)));
}

TEST_CASE("a wider column needs no job, and its hidden tables follow") {
  Table t = table_named("t");
  t.columns[1].nullable = false;
  t.primary_key = {1};
  t.unique = {{"u", {0}}};
  t.ordered = {{.name = "g", .parts = {{0}}, .global = true}};
  t.fulltext = {{"f", {1}}};
  Story s = story_with(t);
  t.columns[1].length = 200;
  REQUIRE(s.ok(RedefineTable{t}).ids.empty());
  const Table& now = *s.c.table("t");
  CHECK(s.c.table(now.unique[0].table)->columns.back().length == 200);
  CHECK(s.c.table(now.ordered[0].directory)->columns.back().length == 200);
  CHECK(s.c.table(now.fulltext[0].table)->columns == word_table(now, now.fulltext[0]).columns);
  t.columns[1].length = 2000;  // sort keys would outgrow the buffers of programs with the old definition
  CHECK(needs_rebuild(widened(now, t, kNewestLevel), t));
}

TEST_CASE("a collation changes in place unless a key would get another order") {
  using enum Collation;
  enum Rule : std::uint8_t { no_index, ordered, prefix, global, unique, primary };
  const Rule rule = GENERATE(no_index, ordered, prefix, global, unique, primary);
  const Collation next = GENERATE(utf8mb4_general_ci, utf8mb4_bin, utf8mb3_bin, latin1_bin);
  Table t = table_named("t");
  t.columns[1].nullable = false;
  t.fully_replicated = true;
  set_collation(&t.columns[1], utf8mb3_general_ci, 9);
  if (rule == ordered || rule == global) t.ordered = {{.name = "i", .parts = {{1}}, .global = rule == global}};
  if (rule == prefix) t.ordered = {{.name = "i", .parts = {{1, false, 3}}}};
  if (rule == unique) t.unique = {{"u", {1}}};
  if (rule == primary) t.primary_key = {1};
  Table target = t;
  set_collation(&target.columns[1], next, 9);
  const bool is_instant = rule == no_index ? next != latin1_bin : rule != prefix && next == utf8mb4_general_ci;
  CHECK(needs_rebuild(widened(t, target, kNewestLevel), target) == !is_instant);
  CHECK(needs_rebuild(widened(t, target, kOldestServedLevel), target));
  CHECK_FALSE((widens_a_column(t, target) && widens_a_column(target, t)));
  if (!is_instant) return;
  Story s = story_with(t);
  REQUIRE(s.ok(RedefineTable{target}).ids.empty());
  for (const TableId copy : s.c.table("t")->copies) CHECK(s.c.table(copy)->columns[1].collation == next);
}

TEST_CASE("the order of an index on utf8mb3 is already that of utf8mb4") {
  const std::string rules = GENERATE("general_ci", "bin", "unicode_ci", "unicode_520_ci", "uca1400_ai_ci");
  const auto shape_in = [&](const std::string& charset) {
    Table t = table_named("t");
    set_collation(&t.columns[1], collation_named(charset + rules)->collation, 9);
    return *store::RowShape::make(t);
  };
  const store::RowShape narrow = shape_in("utf8mb3_"), wide = shape_in("utf8mb4_");
  const OrderedIndex index{.name = "i", .parts = {{1}}};
  const store::SortOrder before(index, narrow), after(index, wide);
  for (const char* text : {"a", "ß€", "\U0001F600", "\U0001D400b"}) {
    Writer row;
    REQUIRE(wide.encode(std::vector{store::Value::of_int(1), store::Value::of_bytes(text)}, row) == Error::ok);
    store::SortBuffer one, other;
    CHECK(before.sort_key(row.view(), one) == after.sort_key(row.view(), other));
  }
}

TEST_CASE("so are the hashes of its keys, and no key has a character that the column lacks") {
  for (auto number = 1; number <= static_cast<int>(kLastCollation); number++) {
    const std::string name = name_of(static_cast<Collation>(number));
    if (!name.starts_with("utf8mb3")) continue;
    const auto shape_in = [](const std::string& collation) {
      Table t = table_named("t");
      t.columns[1].nullable = false;
      t.primary_key = {1};
      set_collation(&t.columns[1], collation_named(collation)->collation, 9);
      return *store::RowShape::make(t);
    };
    const store::RowShape narrow = shape_in(name), wide = shape_in("utf8mb4" + name.substr(name.find('_')));
    for (const Bytes text : {"a", "ß€", "\U0001F600", "\U0001D400b"}) {
      const std::vector values{store::Value::of_bytes(text)};
      Writer key, own;
      REQUIRE(wide.encode_key(values, key) == Error::ok);
      CHECK(narrow.hash(key.view()) == wide.hash(key.view()));
      CHECK(narrow.identity(key.view()) == wide.identity(key.view()));
      CHECK((narrow.encode_key(values, own) == Error::ok) == !text.starts_with('\xf0'));
    }
  }
}

TEST_CASE("only last members that leave the invalid value alone widen an ENUM") {
  CHECK(is_widening(enum_of({"a"}), enum_of({"a", "b"})));
  CHECK_FALSE(is_widening(enum_of({"a"}), enum_of({"b", "a"})));
  CHECK_FALSE(is_widening(enum_of({"a", "b"}), enum_of({"a"})));
  CHECK_FALSE(is_widening(enum_of({"a"}), enum_of({"a", ""})));
  CHECK(is_widening(enum_of({""}), enum_of({"", "N"})));
  CHECK_FALSE(is_widening(enum_of({""}), enum_of({"", "?"})));
}

TEST_CASE("the declared order outlasts comments of indexes, and a rebuild by a program that does not know it") {
  Story s = story_with(of_integers({"id", "a", "b", "c"}));
  Table t = change_instantly(s, of_integers({"c", "a", "id", "b"}));
  REQUIRE(schema::store_index_comments({{"i", "note"}}, &t.server_image));
  t.columns.erase(t.columns.begin() + 1);
  s.ok(RedefineTable{t});
  const Table& next = *s.c.table("t")->alteration.target;
  CHECK(next.names(declared_columns(next)) == Names{"c", "id", "b"});
  CHECK(schema::index_comments(next).at("i") == "note");
}
