// Changes of tables: one entry each, in every state of the cluster.
#include "meta/old_levels.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::meta;
using namespace ndb::meta::test;

namespace {

using Alter = AlterTable::Change;

AlterTable alter(Alter change, std::string name = {}, std::string new_name = {}) {
  AlterTable a;
  a.change = change;
  a.table = "t";
  a.name = std::move(name);
  a.new_name = std::move(new_name);
  return a;
}

AlterTable add_index(std::string name, std::vector<OrderedIndex::Part> parts) {
  AlterTable a = alter(Alter::add_index);
  a.index.name = std::move(name);
  a.index.parts = std::move(parts);
  return a;
}

AlterTable column(std::string name, bool nullable, std::optional<std::string> old_rows = {}) {
  AlterTable a = alter(Alter::add_column);
  a.column = {std::move(name), Type::integer, 0, 0, 0, nullable, {}};
  a.column.old_rows = std::move(old_rows);
  return a;
}

// (id, v), unique (v)
Story with_table() {
  Story s = small_cluster();
  CreateTable x = s.create("t");
  x.table.unique = {{"v", {1}, 0}};
  s.ok(x);
  return s;
}

}  // namespace

TEST_CASE("an ordered index is built, then ready") {
  Story s = with_table();
  const View view = s.c.table("t")->distribution.view;
  CHECK(s.ok(add_index("by_v", {{1, true}, {0, false}})).ids == std::vector<std::uint64_t>{s.c.table("t")->id});
  const Version first = s.c.version;
  CHECK(s.c.view == first);                          // nodes and clients look at it
  CHECK(s.c.table("t")->distribution.view == view);  // but scans go on
  const OrderedIndex& i = s.c.table("t")->ordered.at(0);
  CHECK(i.created() == first);
  CHECK_FALSE(i.ready);
  CHECK(s.c.tables.with_new_indexes() == std::set<TableId>{s.c.table("t")->id});
  s.ok(add_index("", {{0, false}}));
  CHECK(s.c.table("t")->ordered[1].name == "id");
  s.ok(IndexesReady{s.c.table("t")->id, first});
  CHECK(s.c.table("t")->ordered[0].ready);
  CHECK_FALSE(s.c.table("t")->ordered[1].ready);
  CHECK_FALSE(s.ok(IndexesReady{s.c.table("t")->id, first}).changed);
  s.ok(IndexesReady{s.c.table("t")->id, s.c.version});
  CHECK(s.c.tables.with_new_indexes().empty());
  CHECK_FALSE(s.ok(IndexesReady{99, 1}).changed);

  s.ok(alter(Alter::drop_index, "BY_V"));
  CHECK(s.c.table("t")->ordered.size() == 1);
  CHECK(s.refused(Error::no_such_index, alter(Alter::drop_index, "by_v")) == "table \"t\" has no index \"by_v\"");
  AlterTable again = alter(Alter::drop_index, "by_v");
  again.if_needed = true;
  CHECK_FALSE(s.ok(again).changed);
  s.refused(Error::illegal_change, alter(Alter::drop_index, "v"));  // a unique one needs feature level 2
}

TEST_CASE("what cannot be an ordered index") {
  Story s = with_table();
  CHECK(s.refused(Error::table_exists, add_index("V", {{0, false}})) == "index \"V\" of table \"t\" exists already");
  CHECK(s.refused(Error::bad_definition, add_index("i", {})) == "index \"i\": an index has 1 to 32 columns");
  CHECK(s.refused(Error::bad_definition, add_index("i", {{7, false}})) ==
        "index \"i\": it names a column that does not exist");
  CHECK(s.refused(Error::bad_definition, add_index("i", {{0, false}, {0, true}})) ==
        "index \"i\": column \"id\" is in it twice");
  AlterTable hidden = add_index("i", {{0, false}});
  hidden.table = "t$v";
  CHECK(s.refused(Error::bad_definition, hidden) ==
        "table \"t$v\" holds a unique index of table \"t\" and changes with it");
  hidden.table = "u";
  CHECK(s.refused(Error::no_such_table, hidden) == "no such table: \"u\"");
  CreateTable long_values = s.create("u");
  long_values.table.columns[1].type = Type::text;
  long_values.table.ordered = {{"i", {{1, false}}}};
  CHECK(s.refused(Error::bad_definition, long_values) ==
        "index \"i\": column \"v\" of type text cannot be in an index without the length of a prefix, as in v(100)");
  long_values.table.columns[1] = {"v", Type::varchar, 3100, 0, 0, true, {}};
  CHECK(s.refused(Error::bad_definition, long_values) ==
        "index \"i\": its columns could take 3100 bytes, more than 3072");
  for (int i = 0; i < 32; i++) s.ok(add_index("i" + std::to_string(i), {{0, false}}));
  s.refused(Error::illegal_change, add_index("j", {{0, false}}));
  s.ok(RaiseLevel{kLevelWithManyIndexes});
  for (int i = 32; i < 96; i++) s.ok(add_index("i" + std::to_string(i), {{0, false}}));
  CHECK(s.refused(Error::bad_definition, add_index("j", {{0, false}})) == "a table takes at most 96 ordered indexes");
  s.ok(alter(Alter::truncate));  // one entry makes them all anew
  std::set<std::uint64_t> ids;
  for (const OrderedIndex& i : s.c.table("t")->ordered) {
    CHECK(i.created() == s.c.version);
    CHECK(ids.insert(i.id).second);
  }
}

TEST_CASE("a converted index ends with the key, and is still found by its old id") {
  Story s = with_table();
  s.ok(add_index("by_v", {{1}}));
  const IndexesReady ready{s.c.table("t")->id, s.c.version};
  const std::uint64_t id = s.c.table("t")->ordered[0].id;
  s.refused(Error::illegal_change, alter(Alter::convert));
  s.ok(RaiseLevel{kLevelWithKeyOrder});
  s.ok(alter(Alter::convert));
  s.ok(ready);  // of the index itself
  CHECK(s.c.table("t")->ordered[0].id == id);
  CHECK(s.c.tables.with_new_indexes().contains(ready.table));
  s.ok(ready);
  CHECK(s.c.tables.with_new_indexes().empty());
  CHECK(s.c.table("t")->ordered_index(id)->ends_with_key());
}

TEST_CASE("an index of a new table is ready at once, and a program that knows none cannot read the table") {
  Story s = small_cluster();
  CreateTable x = s.create("t");
  x.table.ordered = {{"a", {{1, false}}}, {"b", {{1, true}, {0, false}}, 4711}};
  s.ok(x);
  const Table& t = *s.c.table("t");
  CHECK(t.ordered[0].ready);
  CHECK(t.ordered[1].ready);
  CHECK(t.ordered[0].id != t.ordered[1].id);
  CHECK(t.ordered_index(t.ordered[1].id)->name == "b");
  CHECK(t.ordered_index(4711) == nullptr);
  Writer w;
  encode(w, t);
  CHECK(w.view()[0] == 3);
}

TEST_CASE("a column is added behind the others") {
  Story s = with_table();
  s.ok(column("n", true));
  s.ok(column("m", false, std::string("\1\0\0\0", 4)));
  const Table& t = *s.c.table("t");
  CHECK(t.columns.size() == 4);
  CHECK(t.added == 2);
  CHECK(s.refused(Error::bad_definition, column("N", true)) == "table \"t\" has a column \"N\" already");
  CHECK(s.refused(Error::bad_definition, column("x", false)) ==
        "column \"x\" is not null: it needs a default, for the rows that are there");
  s.ok(add_index("by_n", {{2, false}}));
  // Later it is part of the table like any other.
  s.ok(alter(Alter::truncate));
  CHECK(s.c.table("t")->added == 0);
  CHECK_FALSE(s.c.table("t")->columns[3].old_rows);
}

TEST_CASE("renaming reaches the tables of unique indexes") {
  Story s = with_table();
  s.ok(s.create("other"));
  const TableId id = s.c.table("t")->id;
  s.ok(alter(Alter::rename_column, "V", "w"));
  CHECK(s.c.table("t")->columns[1].name == "w");
  CHECK(s.c.table("t$v")->columns[0].name == "w");
  CHECK(s.refused(Error::no_such_column, alter(Alter::rename_column, "v", "x")) == "table \"t\" has no column \"v\"");
  s.refused(Error::bad_definition, alter(Alter::rename_column, "w", "ID"));
  CHECK(s.refused(Error::table_exists, alter(Alter::rename_table, "", "Other")) == "table \"other\" exists already");
  s.ok(alter(Alter::rename_table, "", "u"));
  CHECK(s.c.table("u")->id == id);
  CHECK(s.c.table("u$v")->owner == id);
  CHECK(s.c.table("t") == nullptr);
  CHECK(s.c.table("t$v") == nullptr);
}

TEST_CASE("a truncated table is another one; one that moves has to wait") {
  Story s = with_table();
  s.ok(add_index("by_v", {{1, false}}));
  const TableId id = s.c.table("t")->id;
  const std::uint64_t old_index = s.c.table("t")->ordered[0].id;
  s.ok(alter(Alter::truncate));
  const Table& t = *s.c.table("t");
  CHECK(s.c.table(id) == nullptr);
  CHECK(s.c.tables.size() == 2);
  CHECK(s.c.table("t$v")->owner == t.id);
  CHECK(t.unique[0].table == s.c.table("t$v")->id);
  CHECK(t.ordered[0].id != old_index);
  CHECK(t.ordered[0].ready);
  s.ok(CreateGroups{{{3, 4}}});
  const std::uint64_t job = s.ok(s.reorganise("t")).ids.at(0);
  s.refused(Error::schema_busy, alter(Alter::truncate));
  s.ok(add_index("by_id", {{0, false}}));  // everything else goes on
  s.ok(column("n", true));
  s.finish(job);
  CHECK(s.c.table("t")->ordered.size() == 2);
  s.ok(alter(Alter::truncate));
}

TEST_CASE("foreign keys that are added at the same time close no circle before level 9") {
  Story s = small_cluster();
  s.ok(RaiseLevel{kLevelWithCycles - 1});
  const auto refers = [](Table t, std::string parent) {
    t.foreign = {{"f", t.primary_key, std::move(parent), {}}};
    return t;
  };
  for (const char* name : {"a", "c"}) s.ok(s.create(name));
  s.ok(CreateTable{refers(s.create("b").table, "c")});
  s.ok(CreateTable{refers(s.create("d").table, "a")});
  s.ok(RedefineTable{refers(*s.c.table("a"), "b")});
  REQUIRE(s.c.table("a")->alteration.target);
  CHECK_THAT(s.refused(Error::bad_definition, RedefineTable{refers(*s.c.table("c"), "d")}), Catch::Contains("circle"));
}

TEST_CASE("changes of columns are counted once a table has a revision") {
  Story s = small_cluster();
  s.ok(RaiseLevel{kNewestLevel});
  const auto at = [](AlterTable a, std::uint32_t revision) { return a.revision = revision, a; };
  const auto after = [&](const AlterTable& a) { return s.ok(a), s.c.table("t")->revision; };
  s.ok(s.create("t"));
  CHECK(after(column("a", true)) == 0);
  CHECK(after(at(alter(Alter::revise), 5)) == 5);
  CHECK(after(column("b", true)) == 6);
  CHECK(after(alter(Alter::rename_column, "b", "c")) == 7);
  CHECK(after(at(column("d", true), 3)) == 7);
  CHECK(after(add_index("i", {{0}})) == 7);
  CHECK(after(alter(Alter::truncate)) == 7);

  s.ok(s.create(kApplyStatus));
  s.ok(s.create("early"));
  AlterTable status = at(alter(Alter::revise), 1);
  status.table = kApplyStatus;
  s.ok(status);
  s.ok(s.create("late"));
  CHECK(s.c.table("early")->revision == 0);
  CHECK(s.c.table("late")->revision == 1);
}

TEST_CASE("a sealed table does not change until it goes") {
  Story s = small_cluster();
  s.ok(RaiseLevel{kNewestLevel});
  s.ok(s.create("t"));
  const Table t = *s.c.table("t");
  const bool truncates = GENERATE(false, true);
  s.ok(SealTable{"t", false, truncates});
  s.refused(Error::schema_busy, alter(Alter::rename_table, "", "kept"));
  s.refused(Error::schema_busy, column("a", true));
  s.refused(Error::schema_busy, RedefineTable{t});
  s.refused(Error::schema_busy, SealTable{"t", true, false});
  s.ok(EndSeal{t.id, s.c.seals.at(t.id).view});
  CHECK(s.c.table(t.id) == nullptr);
  CHECK((s.c.table("t") != nullptr) == truncates);
}
