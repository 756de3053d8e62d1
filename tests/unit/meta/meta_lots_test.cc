// Tables that are dropped, truncated or rebuilt while a job moves them.
#include "meta/apply/apply_lots.h"
#include "meta/rebuild.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::meta;
using namespace ndb::meta::test;

namespace {

// Job 1 has taken `big` and `d.small` to this phase on their way off group 1.
Story lot_in_phase(Phase phase, std::uint8_t level = kNewestLevel) {
  Story s = small_cluster();
  s.ok(RaiseLevel{level});
  s.ok(CreateGroups{{{3, 4}}});
  s.ok(s.create("big"));
  s.ok(CreateDatabase{{"d"}});
  CreateTable small = s.create("d.small");
  small.table.database = "d";
  small.table.unique = {{"v", {1}}};
  s.ok(small);
  StartReorg drain = s.reorganise("big", {1});
  drain.tables.emplace_back("d.small");
  s.ok(drain);
  for (int p = static_cast<int>(Phase::doubling); p <= static_cast<int>(phase); p++)
    s.advance(1, {static_cast<Phase>(p)});
  return s;
}

void end_only_seal(Story& s) {
  REQUIRE_FALSE(s.c.seals.empty());
  s.ok(EndSeal{s.c.seals.begin()->first, s.c.seals.begin()->second.view});
}

void finish_lot(Story& s) {
  for (int p = static_cast<int>(s.c.jobs.at(1).phase) + 1; p <= static_cast<int>(Phase::cleaning); p++)
    s.advance(1, {static_cast<Phase>(p)});
  s.advance(1, {Phase::none});
}

}  // namespace

TEST_CASE("a table leaves a paused lot in any phase, and the others go on where they are") {
  Story s = lot_in_phase(static_cast<Phase>(GENERATE(range(1, 8))));
  s.ok(ChangePace{1, {}, {}, true});
  const Table big = *s.c.table("big");
  SECTION("DROP TABLE") {
    s.ok(SealTable{"d.small"});
    end_only_seal(s);
  }
  SECTION("TRUNCATE") {
    s.ok(SealTable{"d.small", false, true});
    end_only_seal(s);
    CHECK(s.c.table("d.small")->distribution.groups == std::vector<GroupId>{0, 0});
  }
  SECTION("DROP DATABASE") {
    s.ok(DropDatabase{"d"});
    end_only_seal(s);
  }
  SECTION("a rebuild") {
    Table rebuilt = *s.c.table("d.small");
    rebuilt.revision = kNextRevision;
    const std::uint64_t job = s.ok(RedefineTable{rebuilt}).ids.at(0);
    for (int step = 0; step < 10 && s.c.jobs.at(job).active(); step++)
      s.ok(AdvanceAlteration{job, s.c.jobs.at(job).view});
    CHECK(s.c.jobs.at(job).state == JobState::done);
  }
  CHECK(s.c.jobs.at(1).tables == std::vector{big.id});
  CHECK(s.c.table("big")->distribution == big.distribution);
  finish_lot(s);
  const Job& job = s.c.jobs.at(1);
  CHECK((job.state == JobState::done && job.moved == 1 && job.total == 1));
}

TEST_CASE("a job whose lot has lost all its tables ends with its next entry") {
  Story s = lot_in_phase(Phase::copying);
  const bool is_cancelled = GENERATE(false, true);
  if (is_cancelled) s.ok(AbortReorg{1, Error::cancelled, "enough"});
  s.ok(DropTable{"d.small"});
  s.ok(SealTable{"big", false, true});
  end_only_seal(s);
  CHECK(s.c.table("big")->distribution.groups == std::vector<GroupId>{0, 0});
  s.refused(Error::version_moved, AdvanceReorg{1, Phase::deciding, 0});
  s.ok(ContinueReorg{1});
  CHECK(s.c.jobs.at(1).state == (is_cancelled ? JobState::rolled_back : JobState::done));
  s.ok(DropGroup{1});
}

TEST_CASE("a job is named after the only table that it has left") {
  Story s = lot_in_phase(Phase::copying);
  s.ok(AbortReorg{1, Error::cancelled, "enough"});
  finish_lot(s);
  s.ok(s.create("other"));
  s.ok(DropTable{"d.small"});
  const std::uint64_t job = s.ok(s.reorganise({}, {1})).ids.at(0);
  s.ok(DropTable{"big"});
  CHECK(s.c.jobs.at(job).table_name == "other");
}

TEST_CASE("below feature level 13, a moving table stays") {
  Story s = lot_in_phase(Phase::copying, rules::kLevelWithDropsFromLots - 1);
  s.refused(Error::schema_busy, SealTable{"big"});
  s.refused(Error::schema_busy, DropDatabase{"d"});
}
