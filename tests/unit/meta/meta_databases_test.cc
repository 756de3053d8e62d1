// Databases in the catalog: their commands, the names of their tables, rights, and what clients get.
#include "meta/old_levels.h"
#include "meta/rights.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::meta;
using namespace ndb::meta::test;

namespace {

Story with_shop() {
  Story s = small_cluster();
  s.ok(RaiseLevel{kLevelWithDatabases});
  s.ok(CreateDatabase{{"Shop"}});
  return s;
}

CreateTable table_of(const std::string& database, const std::string& name, const std::string& parent = {}) {
  CreateTable x{table_named(name)};
  place(&x.table, database, name);
  if (!parent.empty()) x.table.foreign = {{"f", {0}, parent, {}}};
  return x;
}

AlterTable renaming(const std::string& table, const std::string& database, const std::string& name) {
  AlterTable x;
  x.change = AlterTable::Change::rename_table;
  x.table = table;
  x.new_name = full_name(x.database = database, name);
  return x;
}

void end_first_seal(Story& s) { s.ok(EndSeal{s.c.seals.begin()->first, s.c.seals.begin()->second.view}); }

std::string euros(std::size_t n) {
  std::string name;
  while (n-- > 0) name += "€";
  return name;
}

}  // namespace

TEST_CASE("databases need their feature level, and free names") {
  Story s = small_cluster();
  s.ok(RaiseLevel{kLevelWithSeals});
  s.refused(Error::illegal_change, CreateDatabase{{"shop"}});
  s.refused(Error::illegal_change, table_of("shop", "t"));
  s.ok(RaiseLevel{kLevelWithDatabases});
  s.refused(Error::no_such_database, table_of("shop", "t"));
  CHECK(s.ok(CreateDatabase{{"shop"}}).changed);
  s.refused(Error::database_exists, CreateDatabase{{"SHOP"}});
  s.refused(Error::database_exists, CreateDatabase{{"main"}});
  s.refused(Error::bad_definition, CreateDatabase{{"ndbinfo"}});
  s.refused(Error::bad_definition, CreateDatabase{{""}});
  s.refused(Error::illegal_change, DropDatabase{"main"});
  CHECK_FALSE(s.ok(CreateDatabase{{"shop", Collation::latin1_bin}, true}).changed);
  s.ok(AlterDatabase{{"Shop", Collation::utf8mb4_bin}});
  CHECK(s.c.databases.all() == std::vector<Database>{{"shop", Collation::utf8mb4_bin}});
  s.ok(DropDatabase{"shop"});
  s.refused(Error::no_such_database, DropDatabase{"shop"});
  CHECK_FALSE(s.ok(DropDatabase{"shop", true}).changed);
}

TEST_CASE("a name with a dot keeps its table, and no table of a database can take it") {
  Story s = with_shop();
  s.ok(s.create("shop.old"));
  CreateTable same = table_of("shop", "old");
  same.if_not_exists = true;
  CHECK(s.refused(Error::table_exists, same) ==
        "table \"shop.old\" of database \"main\" has the name \"Shop.old\" already; rename it first");
  s.ok(table_of("SHOP", "new"));
  CHECK(s.c.table("shop.NEW")->name == "Shop.new");
  s.ok(DropDatabase{"shop"});
  end_first_seal(s);
  REQUIRE(s.c.tables.size() == 1);
  CHECK(s.c.table("SHOP.OLD")->database.empty());
  s.ok(CreateDatabase{{"shop"}});
  CHECK(s.ok(renaming("shop.old", "shop", "old")).changed);
  CHECK(own_name(*s.c.table("shop.old")) == "old");
}

TEST_CASE("a table with a local name has two names until it is renamed") {
  Story s = with_shop();
  CreateTable x = s.create("today");
  x.table.database = "shop";
  x.table.local_name = "t";
  s.ok(x);
  CHECK(s.c.table("shop.t") == s.c.table("today"));
  s.refused(Error::table_exists, table_of("shop", "t"));
  s.refused(Error::table_exists, s.create("today"));
  s.ok(SealTable{"shop.t", false, true});
  end_first_seal(s);
  CHECK(s.c.table("shop.t")->name == "today");
  s.ok(renaming("today", "shop", "t"));
  CHECK(s.c.table("today") == nullptr);
  CHECK(s.c.table("shop.t")->name == "Shop.t");
}

TEST_CASE("names take 64 characters of three bytes from the level of databases on") {
  const std::string name = euros(64);
  CreateTable x = table_of("", name);
  x.table.columns[1].name = name;
  x.table.columns.push_back({.name = "long", .type = Type::text});
  x.table.unique = {{name, {1}}};
  x.table.ordered = {{euros(63) + "i", {{1}}}};
  x.table.fully_replicated = true;
  Story s = small_cluster();
  s.ok(RaiseLevel{kLevelWithSeals});
  CHECK(s.refused(Error::bad_definition, x) == "the name of the table is longer than 128 bytes");
  CreateTable ascii = s.create(std::string(64, 't'));
  ascii.table.unique = {{std::string(64, 'u'), {1}}};
  s.refused(Error::bad_definition, ascii);
  s.ok(s.create("t"));
  s.refused(Error::bad_definition, renaming("t", "", name));
  s.ok(RaiseLevel{kLevelWithDatabases});
  s.ok(x);
  s.ok(ascii);
  s.ok(CreateDatabase{{name}});
  s.ok(renaming(name, name, name));
  CHECK(s.c.table(name + "." + name + "$" + name) != nullptr);
  s.refused(Error::bad_definition, table_of(name, euros(65)));
  s.refused(Error::bad_definition, CreateDatabase{{euros(65)}});
}

TEST_CASE("a database goes in lots, and no foreign key ever lacks its parent") {
  Story s = with_shop();
  s.ok(s.create("outside"));
  s.ok(table_of("shop", "parent", "outside"));
  for (std::uint32_t i = 0; i < limits::kLotTables + 2; i++) s.ok(table_of("shop", "t" + std::to_string(i)));
  s.ok(table_of("shop", "child", "shop.parent"));
  s.ok(table_of("", "guest", "shop.t1"));
  s.refused(Error::row_referenced, DropDatabase{"shop"});
  s.ok(DropTable{"guest"});
  const RequestId request{1, 2};
  s.apply(Command{request, 0, DropDatabase{"shop"}});
  s.refused(Error::schema_busy, table_of("shop", "late"));
  s.refused(Error::schema_busy, DropDatabase{"shop"});
  end_first_seal(s);
  CHECK(s.c.table("shop.child") == nullptr);
  REQUIRE(s.c.awaits_seal(request));
  SECTION("to its end") {
    end_first_seal(s);
    CHECK(s.c.outcome_of(request)->error == Error::ok);
  }
  SECTION("a lot that cannot go ends it, and it can be repeated") {
    s.ok(table_of("", "guest", "shop.t33"));
    end_first_seal(s);
    CHECK(s.c.outcome_of(request)->error == Error::row_referenced);
    CHECK_FALSE(s.c.databases.find("shop")->dropping);
    s.ok(DropTable{"guest"});
    s.ok(DropDatabase{"shop"});
    end_first_seal(s);
  }
  CHECK((s.c.seals.empty() && s.c.databases.empty() && s.c.tables.size() == 1));
  CHECK(s.c.table("outside")->children.empty());
}

TEST_CASE("a client follows the tables and the databases by their changes") {
  Story s = with_shop();
  Catalog client;
  const auto follow = [&] {
    Writer w;
    encode_for_client(w, s.c, client.version == 0 ? nullptr : &client.tables);
    Reader r(w.view());
    REQUIRE(decode_for_client(r, &client));
    CHECK(client.databases == s.c.databases);
    REQUIRE(client.tables.size() == s.c.tables.size());
    for (const auto& [id, t] : s.c.tables) CHECK(*client.table(id) == *t);
  };
  CreateTable indexed = s.create("a");
  indexed.table.unique = {{"u", {1}}};
  s.ok(indexed);
  s.ok(table_of("", "b", "a"));
  s.ok(s.create("c"));
  s.ok(table_of("shop", "t"));
  follow();
  s.ok(table_of("shop", "child", "b"));
  follow();
  s.ok(DropTable{"shop.child"});
  s.ok(renaming("c", "", euros(64)));
  s.ok(renaming("shop.t", "", "t"));
  follow();
}

TEST_CASE("a client reads the tables that a server of release 1.4 spreads over several lists") {
  Story s = with_shop();
  for (const char* name : {"a", "b", "c"}) s.ok(s.create(name));
  Writer w;
  const auto list = [&](const char* name) {
    w.u32(1);
    encode(w, *s.c.table(name));
  };
  encode_head_for_client(w, s.c);
  list("c");
  encode(w, s.c.databases);
  list("a");
  w.u8(s.c.feature_level);
  DiskObjects::Lists filler;
  filler.next_id++;
  encode(w, DiskObjects(std::move(filler)));
  w.u8(1);
  encode(w, s.c.databases);
  encode(w, s.c.locks);
  w.u32(0);
  list("b");
  Reader r(w.view());
  Catalog client;
  REQUIRE(decode_for_client(r, &client));
  REQUIRE(client.tables.size() == 3);
  for (const auto& [id, t] : s.c.tables) CHECK(*client.table(id) == *t);
}

TEST_CASE("the formats of level 12 need that level") {
  Story s = with_shop();
  s.ok(RaiseLevel{kLevelWithManyIndexes});
  CreateTable wide = s.create("wide");
  wide.table.columns.push_back({"d", Type::decimal, 0, 65, 38, true, {}});
  s.refused(Error::illegal_change, wide);
  s.ok(RaiseLevel{kLevelWithWideScales});
  s.ok(table_of("shop", "t"));
  s.ok(wide);
  s.ok(table_of("", "related", "wide"));

  Writer w;
  encode_for_client(w, s.c, nullptr);
  Reader r(w.view());
  Catalog client;
  REQUIRE(decode_for_client(r, &client));
  REQUIRE(client.tables.size() == s.c.tables.size());
  for (const auto& [id, t] : s.c.tables) CHECK(*client.table(id) == *t);
}

TEST_CASE("a name in a certificate reaches only into the database that it names") {
  const auto allows = [](const std::string& pattern, bool qualified, const std::string& database, const char* table) {
    env::Identity who;
    who.role = env::Role::application;
    who.qualified = qualified;
    who.tables[1] = {pattern};
    return who.has(env::Right::read, database, table);
  };
  for (const char* pattern : {"orders", "o*", "shop*", "s*", "shop.*", "shop.orders"}) {
    CHECK_FALSE(allows(pattern, false, "shop", "orders"));
    CHECK(allows(pattern, true, "shop", "orders") == std::string_view(pattern).starts_with("shop."));
    CHECK_FALSE(allows(pattern, true, "shop.old", "orders"));
    CHECK_FALSE(allows(pattern, true, "", ""));
  }
  CHECK(allows("*", false, "shop", "orders"));
  CHECK(allows("shop.*", false, "", "shop.dotted"));
  CHECK(allows("SHOP.*", true, "shop", ""));
  CHECK_FALSE(allows("shop.o*", true, "shop", ""));
  CHECK(allows("`shop`.*", true, "shop", "orders"));
  CHECK_FALSE(allows("`shop`.*", true, "", "shop.dotted"));
  CHECK(allows("main.*", true, "", "orders"));
  CHECK_FALSE(allows("main.*", false, "", "orders"));
  CHECK_FALSE(allows("main.*", true, "", ""));
}
