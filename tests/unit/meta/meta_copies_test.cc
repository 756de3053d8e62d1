// Node groups that hold only copies of fully replicated tables.
#include "meta/old_levels.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::meta;
using namespace ndb::meta::test;

namespace {

void finish_alterations(Story& s) {
  while (const Job* job = s.c.current_job()) {
    REQUIRE(job->alters());
    s.ok(AdvanceAlteration{job->id, job->view, 0});
  }
}

CreateTable replicated(const std::string& name) {
  CreateTable x{table_named(name), false};
  x.table.fully_replicated = true;
  x.table.unique = {{"u", {1}, 0}};
  return x;
}

// Table `t` is on group 0, and table `f` was made when group 1 existed.
Story with_copies(std::uint8_t level) {
  Story s = small_cluster();
  s.ok(RaiseLevel{level});
  s.ok(s.create("t"));
  s.ok(CreateGroups{{{3, 4}}});
  s.ok(replicated("f"));
  REQUIRE(s.c.table("f")->copies.size() == 2);
  return s;
}

}  // namespace

TEST_CASE("before their feature level, copies count as rows") {
  Story s = with_copies(kLevelWithSpareCopies - 1);
  s.ok(s.down(3));
  s.refused(Error::would_lose_group, s.down(4));
  s.ok(s.down(4, true));
  CHECK(has_lost_group(s.c));
  s.refused(Error::illegal_change, DropCopies{1});
}

TEST_CASE("a group with nothing but copies may be lost, and returns empty") {
  Story s = with_copies(kLevelWithSpareCopies);
  s.ok(s.down(3));
  CHECK_FALSE(s.ok(DropCopies{1}).changed);
  s.ok(s.down(4));
  CHECK(s.ok(EpochDurable{5}).changed);
  s.ok(s.joins(3));
  s.refused(Error::would_lose_group, s.in_sync(3));
  CHECK(s.ok(DropCopies{1}).text == "f");
  CHECK_FALSE(holds_fragments(s.c, 1));
  CHECK(s.ok(s.reorganise("f")).ids.empty());
  s.ok(replicated("g"));
  s.ok(s.in_sync(3));
  CHECK(s.ok(s.reorganise("f")).ids == std::vector<std::uint64_t>{1});
  finish_alterations(s);
  CHECK(s.c.table("f")->copies.size() == 2);
  CHECK_FALSE(holds_rows_that_count(s.c, 1));
}

TEST_CASE("copies stay while the whole cluster is down") {
  Story s = with_copies(kLevelWithSpareCopies);
  for (NodeId id = 4; id >= 1; id--) s.ok(s.down(id, true));
  s.refused(Error::not_ready, DropCopies{1});
}

TEST_CASE("no step of a rebuild makes a group with copies count, and the rebuild goes on without them") {
  const int steps = GENERATE(range(0, 7));
  Story s = with_copies(kLevelWithSpareCopies);
  Table wider = *s.c.table("f");
  wider.columns[1].length++;
  s.ok(RedefineTable{wider});
  for (int i = 0; i < steps; i++) s.ok(AdvanceAlteration{1, s.c.jobs.at(1).view, 0});
  for (const NodeId id : {NodeId{3}, NodeId{4}}) s.ok(s.down(id));
  s.ok(DropCopies{1});
  finish_alterations(s);
  CHECK(s.c.table("f")->columns[1].length == wider.columns[1].length);
  CHECK(s.c.table("f")->copies.size() == 1);
  s.ok(DropGroup{1});
}

TEST_CASE("the fragments of a fully replicated table move only in a drain") {
  Story s = with_copies(kLevelWithSpareCopies);
  s.ok(s.reorganise(""));
  CHECK(s.c.running_job()->tables == std::vector{s.c.table("t")->id});
  s.finish(1);
  CHECK_FALSE(s.ok(s.reorganise("")).changed);
  s.ok(s.reorganise("", {0}));
  s.finish(2);
  s.ok(DropGroup{0});
}
