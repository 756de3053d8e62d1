#include <catch2/catch.hpp>

#include "binlog/copies.h"
#include "binlog/logged_definitions.h"
#include "binlog/logged_objects.h"
#include "sim/plain_dialect.h"

using namespace ndb;
using namespace ndb::binlog;
using meta::Type;

namespace {

meta::Table table_with(TableId id, std::string_view name, std::vector<meta::Column> columns) {
  meta::Table t;
  t.id = id;
  place(&t, "d", name);
  t.columns = std::move(columns);
  return t;
}

meta::TableState state_of(const meta::Table& t) { return {meta::Definition(t), identity_by_names(t)}; }

std::string script_of(const Statements& statements) {
  std::string script;
  for (const Statement& statement : statements) script += statement.text + ";";
  return script;
}

Entry exchange_of(const meta::Table& old, const meta::Table& copy) {
  meta::Table result = copy;
  take_name(&result, old);
  std::vector<feed::Event> events(2);
  events[0].before = state_of(old);
  events[1].before = state_of(copy);
  events[1].after = state_of(result);
  simtest::PlainDialect dialect;
  return *translate_entry(events, {}, {}, dialect);
}

}  // namespace

TEST_CASE("a copy is an ALTER TABLE, and refills its table unless its own note calls it repeatable") {
  meta::Table old = table_with(1, "t", {{"a"}, {"b"}}), copy = table_with(2, "t#sql-copy", {{"b"}, {"a"}});
  describe_copy(old, {.origins = {{"b", "a"}, {"a", ""}}, .keeps_rows = true, .depends_on_session = false}, &copy);
  CHECK(script_of(exchange_of(old, copy).statements) ==
        "ALTER TABLE `t` DROP COLUMN `b`, CHANGE COLUMN `a` `b` int, ADD COLUMN `a` int AFTER `b`;");
  CHECK(exchange_of(old, copy).filled.empty());
  old.created++;
  CHECK(script_of(exchange_of(old, copy).statements) ==
        "TRUNCATE TABLE `t`;ALTER TABLE `t` CHANGE COLUMN `a` `a` int AFTER `b`;");
  CHECK(exchange_of(old, copy).filled.size() == 1);
}

TEST_CASE("a copy that needs a clock, a time zone or a counter is not repeatable") {
  const auto repeats = [](const meta::Column& from, const meta::Column& to, bool is_strict = true) {
    meta::Table old = table_with(1, "t", {from}), copy = table_with(2, "t#sql-copy", {to});
    describe_copy(old, {.keeps_rows = true, .depends_on_session = false, .is_strict = is_strict}, &copy);
    return is_repeatable(old, copy);
  };
  CHECK(repeats({"a", Type::varchar}, {"a", Type::integer}, false));
  CHECK(repeats({"a", Type::varchar}, {"a", Type::date}));
  CHECK(repeats({"a", Type::timestamp}, {"a", Type::timestamp}));
  CHECK_FALSE(repeats({"a", Type::varchar}, {"a", Type::date}, false));
  CHECK_FALSE(repeats({"a", Type::time}, {"a", Type::datetime}));
  CHECK_FALSE(repeats({"a", Type::datetime}, {"a", Type::timestamp}));
  CHECK_FALSE(repeats({"a", Type::timestamp}, {.name = "a", .type = Type::timestamp, .nullable = false}));
  CHECK_FALSE(repeats({"a"}, {.name = "a", .auto_increment = true}));
  CHECK_FALSE(repeats({"a"}, {.name = "b", .now_by_default = true}));
}

TEST_CASE("views that pass their states on are renamed, and those of a dropped database are left out") {
  simtest::PlainDialect dialect;
  Schema known;
  const ObjectChanges swap{{{"VIEW", {"d", "a"}}, {"query=1", "query=2"}},
                           {{"VIEW", {"d", "b"}}, {"query=2", "query=1"}}};
  CHECK(statements_for(swap, known, dialect).empty());
  known.databases.put({"d"});
  CHECK(script_of(statements_for(swap, known, dialect)) ==
        "RENAME TABLE IF EXISTS `a` TO `_ndb_rename_2`, `b` TO `_ndb_rename_0`, `_ndb_rename_0` TO `a`, "
        "`_ndb_rename_2` TO `b`;");
}
