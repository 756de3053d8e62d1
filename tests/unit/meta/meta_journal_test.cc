// Identities of tables and columns, and the journal of changes of definitions.
#include "meta/old_levels.h"
#include "unit/meta/meta_journal.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::meta;
using namespace ndb::meta::test;

namespace {

SchemaEvent newest_event(const Catalog& c) { return events_from(c, c.journal.next - 1).front(); }

TableIdentity identity_in(const Story& s, const std::string& table) {
  return s.c.journal.identity_of(*s.c.table(table));
}

AlterTable change_of(const std::string& table, AlterTable::Change change, const std::string& new_name = {}) {
  AlterTable x;
  x.table = table;
  x.change = change;
  x.new_name = new_name;
  return x;
}

Story with_journal() {
  Story s = small_cluster();
  s.ok(RaiseLevel{kLevelWithJournal - 1});
  s.ok(CreateTable{table_named("early")});
  REQUIRE(s.c.journal.next == 1);
  s.ok(RaiseLevel{kLevelWithJournal});
  return s;
}

}  // namespace

TEST_CASE("a table from before the journal has the identity of its names, and keeps it") {
  Story s = with_journal();
  const TableIdentity identity = identity_in(s, "early");
  CHECK(identity == identity_by_names(table_named("EARLY")));
  s.ok(change_of("early", AlterTable::Change::rename_table, "late"));
  AlterTable column = change_of("late", AlterTable::Change::rename_column, "other");
  column.name = s.c.table("late")->columns[0].name;
  s.ok(column);
  s.ok(change_of("late", AlterTable::Change::truncate));
  CHECK(identity_in(s, "late") == identity);
  CHECK(s.c.journal.next == 4);
  CHECK(newest_event(s.c).truncates());
  CHECK(newest_event(s.c).epoch == s.c.durable_epoch + 1);

  s.ok(CreateTable{table_named("early")});
  CHECK(identity_in(s, "early").table != identity.table);
}

TEST_CASE("a new table takes the identity that its command names, unless another table has it") {
  Story s = with_journal();
  TableIdentity given = identity_by_names(table_named("elsewhere"));
  given.columns[0] = 77;
  for (const std::string name : {"first", "second"}) {
    Command command;
    command.body = CreateTable{table_named(name)};
    command.provenance = {{5, 6}, given};
    REQUIRE(apply(&s.c, s.c.version + 1, command).changed);
    CHECK(newest_event(s.c).origin == EventOrigin{5, 6});
    CHECK((identity_in(s, name).table == given.table) == (name == "first"));
    CHECK(identity_in(s, name).columns == given.columns);
  }
}

TEST_CASE("the journal forgets its oldest events, and says up to which epoch") {
  SchemaJournal j;
  SchemaEvent e;
  e.database_after = Database{std::string(60'000, 'd')};
  while (j.first() == 1) {
    e.number = e.version = e.epoch = j.next;
    j.append(e);
  }
  CHECK(j.bytes <= limits::kJournalBytesMax);
  CHECK(j.forgotten == j.first() - 1);
}
