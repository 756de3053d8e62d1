// Statements that take several steps in one entry: ChangeTable and RenameTables.
#include "meta/apply/apply_rules.h"
#include "meta/old_levels.h"
#include "unit/meta/meta_journal.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::meta;
using namespace ndb::meta::test;

namespace {

struct Statements : Story {
  Statements() : Story(small_cluster()) {
    ok(RaiseLevel{kLevelWithChanges});
    ok(EpochDurable{17});
    ok(create("t"));
  }
  // So far, it changes nothing.
  ChangeTable change() const { return {"t", {rules::as_defined(*c.table("t")), {0, 1}, {{}, {}}}}; }
  TableIdentity identity(const std::string& table) const { return c.journal.identity_of(*c.table(table)); }
  void step(std::uint64_t job) { ok(AdvanceAlteration{job, c.jobs.at(job).view, 0}); }
  JobState run_job(std::uint64_t job) {
    for (int steps = 0; steps < 20 && c.jobs.at(job).alters(); steps++) step(job);
    return c.jobs.at(job).state;
  }
};

// NOT NULL DEFAULT 9, but the old rows get 7.
void add_column(ChangeTable* x, const std::string& name) {
  x->change.table.columns.push_back(
      {.name = name, .nullable = false, .default_value = "9", .old_rows = std::string("\7\0\0\0", 4)});
  x->change.origins.push_back(kNewColumn);
  x->change.old_rows_texts.emplace_back("7");
}

}  // namespace

TEST_CASE("whole statements need their feature level") {
  Story s = small_cluster();
  s.ok(RaiseLevel{kLevelWithChanges - 1});
  s.ok(s.create("t"));
  s.refused(Error::illegal_change, ChangeTable{"t", {table_named("t"), {0, 1}, {{}, {}}}});
  s.refused(Error::illegal_change, RenameTables{{{"t", "u", ""}}});
}

TEST_CASE("one entry swaps names, adds a column and renames the table") {
  Statements s;
  const TableIdentity before = s.identity("t");
  const std::uint64_t first_event = s.c.journal.next;
  ChangeTable x = s.change();
  std::swap(x.change.table.columns[0].name, x.change.table.columns[1].name);
  add_column(&x, "n");
  x.change.table.name = "u";
  CHECK(s.ok(x).ids.empty());
  CHECK(s.c.table("u")->columns == x.change.table.columns);
  CHECK(s.c.table("u")->added == 1);
  CHECK(names_in(events_from(s.c, first_event)) == std::vector<std::string>{"t>u"});
  TableIdentity after = s.identity("u");
  after.columns.pop_back();
  CHECK(after == before);
}

TEST_CASE("a job shows the old definition until one entry gives the new one") {
  Statements s;
  const Table old = *s.c.table("t");
  const TableIdentity before = s.identity("t");
  const std::uint64_t first_event = s.c.journal.next;
  ChangeTable x = s.change();
  x.change.table.columns[1] = {.name = "w", .type = Type::bigint};
  add_column(&x, "v");
  x.change.table.name = "u";
  const std::uint64_t job = s.ok(x).ids.at(0);
  for (int steps = 0; steps < 20 && s.c.table("u") == nullptr; steps++) {
    REQUIRE(rules::as_defined(*s.c.table("t")) == rules::as_defined(old));
    s.step(job);
  }
  REQUIRE(s.c.table("u") != nullptr);
  CHECK(rules::as_defined(*s.c.table("u")) == rules::as_defined(x.change.table));
  CHECK(s.c.changes.empty());
  CHECK(s.run_job(job) == JobState::done);
  CHECK(s.c.tables.size() == 1);

  const std::vector<SchemaEvent> events = events_from(s.c, first_event);
  REQUIRE(names_in(events) == std::vector<std::string>{"t>u"});
  CHECK(events[0].rebuilds());
  CHECK(events[0].after->former->names({0, 1, 2}) == std::vector<std::string>{"id", "w", "v"});
  CHECK(with_old_rows(events[0])->columns == x.change.table.columns);
  const TableIdentity after = s.identity("u");
  CHECK((after.table == before.table && after.columns[1] == before.columns[1]));
  CHECK(std::ranges::count(before.columns, after.columns[2]) == 0);
}

TEST_CASE("a new column with the name of a dropped one is another column") {
  Statements s;
  const TableIdentity before = s.identity("t");
  ChangeTable x = s.change();
  x.change.origins[1] = kNewColumn;
  CHECK(s.run_job(s.ok(x).ids.at(0)) == JobState::done);
  CHECK(s.identity("t").columns[1] != before.columns[1]);
  CHECK(s.c.table("t")->former->names({0, 1, 2}) == std::vector<std::string>{"id", "$dropped 0", "v"});
}

TEST_CASE("a change that cannot be completed leaves the old table whole") {
  Statements s;
  const Table old = *s.c.table("t");
  ChangeTable x = s.change();
  x.change.table.columns[1] = {.name = "w", .type = Type::bigint};
  x.change.table.name = "u";
  const std::uint64_t job = s.ok(x).ids.at(0);
  const bool is_cancelled = GENERATE(true, false);
  is_cancelled ? s.ok(AbortReorg{job, Error::cancelled, "tired"}) : s.ok(s.create("u"));
  CHECK(s.run_job(job) == JobState::rolled_back);
  CHECK(s.c.jobs.at(job).error == (is_cancelled ? Error::cancelled : Error::table_exists));
  CHECK(same_definition(*s.c.table("t"), old));
  CHECK(s.c.changes.empty());
  CHECK(s.c.tables.size() == (is_cancelled ? 1u : 2u));
  if (!is_cancelled) s.refused(Error::table_exists, x);
}

TEST_CASE("a change is refused if its table is another one by now, or a check loses its column's name") {
  Statements s;
  ChangeTable x = s.change();
  x.based_on = fingerprint(*s.c.table("t"));
  x.change.table.columns[1].name = "w";
  s.ok(x);
  s.refused(Error::version_moved, x);
  x = s.change();
  x.change.table.checks = {{"c", "id > 0", {0}}};
  std::swap(x.change.table.columns[0].name, x.change.table.columns[1].name);
  s.refused(Error::bad_definition, x);
}

TEST_CASE("a child follows the names of its parent") {
  Statements s;
  CreateTable child = s.create("child");
  child.table.foreign = {{"f", {0}, "t", {"id"}}};
  s.ok(child);
  ChangeTable x = s.change();
  x.change.table.columns[0].name = "key";
  if (GENERATE(false, true)) x.change.table.columns[0].type = Type::integer;
  x.change.table.name = "u";
  for (const std::uint64_t job : s.ok(x).ids) CHECK(s.run_job(job) == JobState::done);
  CHECK(s.c.table("child")->foreign == std::vector<ForeignKey>{{"f", {0}, "u", {"key"}}});
  CHECK(s.c.table("u")->children == std::vector<std::string>{"child"});
}

TEST_CASE("tables swap their names in one entry, or none is renamed") {
  Statements s;
  s.ok(s.create("u"));
  const TableId t = s.c.table("t")->id, u = s.c.table("u")->id;
  const TableIdentity identity = s.identity("t");
  const std::uint64_t first_event = s.c.journal.next;
  s.refused(Error::table_exists, RenameTables{{{"t", "aside", ""}, {"aside", "u", ""}}});
  s.refused(Error::no_such_table, RenameTables{{{"t", "aside", ""}, {"t", "v", ""}}});
  CHECK_FALSE(s.ok(RenameTables{{{"t", "t", ""}}}).changed);
  s.ok(RenameTables{{{"t", "aside", ""}, {"u", "t", ""}, {"aside", "u", ""}}});
  CHECK((s.c.table("u")->id == t && s.c.table("t")->id == u));
  CHECK(s.identity("u") == identity);
  CHECK(names_in(events_from(s.c, first_event)) == std::vector<std::string>{"t>aside", "u>t", "aside>u"});
}
