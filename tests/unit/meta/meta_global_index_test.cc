// Global indexes in the catalog.
#include "meta/directory_table.h"
#include "meta/old_levels.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::meta;
using namespace ndb::meta::test;

namespace {

Table with_global_indexes(std::size_t count) {
  Table t = table_named("t");
  while (t.ordered.size() < count)
    t.ordered.push_back({.name = "g" + std::to_string(t.ordered.size()), .parts = {{1}}, .global = true});
  return t;
}

}  // namespace

TEST_CASE("global indexes need their feature level, and each directory's index has an id of its own") {
  Story s = small_cluster();
  s.ok(RaiseLevel{kLevelWithGlobalIndexes - 1});
  s.refused(Error::illegal_change, CreateTable{with_global_indexes(1)});
  s.ok(RaiseLevel{kLevelWithGlobalIndexes});
  s.refused(Error::bad_definition, CreateTable{with_global_indexes(kGlobalIndexesMax + 1)});
  s.ok(CreateTable{with_global_indexes(kGlobalIndexesMax)});
  std::set<std::uint64_t> ids;
  for (const OrderedIndex& i : s.c.table("t")->ordered) ids.insert({i.id, s.c.table(i.directory)->ordered.at(0).id});
  CHECK(ids.size() == 2 * kGlobalIndexesMax);
  s.ok(DropTable{"t"});
  CHECK(s.c.tables.size() == 0);
}

TEST_CASE("older clients neither see nor write a table from the start of its global index until the drop") {
  Story s = small_cluster();
  s.ok(RaiseLevel{kLevelWithGlobalIndexes});
  s.ok(CreateTable{with_global_indexes(0)});
  const View known = s.c.view;
  const std::uint64_t job = s.ok(RedefineTable{with_global_indexes(1)}).ids.at(0);
  for (int steps = 0; steps < 10 && s.c.jobs.at(job).alters(); steps++) {
    CHECK((s.c.table("t")->has_insert_rules() && s.c.table("t")->rules_view > known));
    s.ok(AdvanceAlteration{job, s.c.jobs.at(job).view});
  }
  REQUIRE(s.c.table("t$g0$global") != nullptr);
  AlterTable drop;
  drop.change = AlterTable::Change::drop_index;
  drop.table = "t";
  drop.name = "g0";
  s.ok(drop);
  CHECK(s.c.tables.size() == 1);
}
