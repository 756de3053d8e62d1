// Jobs with many tables, and jobs that wait for each other.
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::meta;
using namespace ndb::meta::test;

namespace {

constexpr std::uint32_t kLot = limits::kLotTables;

// So many tables on group 0, group 1 fresh.
Story with_tables(std::uint32_t tables) {
  Story s = small_cluster(6);
  for (std::uint32_t i = 0; i < tables; i++) s.ok(s.create("t" + std::to_string(i)));
  s.ok(CreateGroups{{{3, 4}}});
  return s;
}

std::uint32_t spread(const Story& s) {
  std::uint32_t n = 0;
  for (const auto& [id, t] : s.c.tables) n += t->distribution.groups.size() == 4 && t->distribution.next.empty();
  return n;
}

}  // namespace

TEST_CASE("all tables are one job, which takes them through the phases in lots") {
  Story s = with_tables(kLot + 3);
  CHECK(s.ok(s.reorganise("")).ids == std::vector<std::uint64_t>{1});
  const auto job = [&]() -> const Job& { return s.c.jobs.at(1); };
  CHECK((job().total == kLot + 3 && job().tables.size() == kLot && job().queue.size() == 3));
  s.advance(1, {Phase::doubling, Phase::copying});
  for (const TableId id : job().tables) CHECK(s.c.table(id)->distribution.phase == Phase::copying);
  CHECK(s.c.table("t" + std::to_string(kLot))->distribution.phase == Phase::none);
  s.refused(Error::version_moved, ContinueReorg{1});
  s.advance(1, {Phase::deciding, Phase::switched, Phase::settling, Phase::cleaning});
  s.ok(AdvanceReorg{1, Phase::none, 100});

  CHECK((job().state == JobState::running && job().phase == Phase::none && job().moved == kLot));
  CHECK(spread(s) == kLot);
  s.refused(Error::version_moved, AdvanceReorg{1, Phase::prepare, 0});  // the next lot begins with another entry
  s.refused(Error::schema_busy, DropGroup{1});
  s.ok(DropTable{"t" + std::to_string(kLot), false});  // it has not begun to move
  s.ok(s.create("late"));                              // lies on both groups from the start
  s.ok(ContinueReorg{1});
  CHECK((job().tables.size() == 2 && job().total == kLot + 2));
  s.advance(1, {Phase::doubling, Phase::copying, Phase::deciding, Phase::switched, Phase::settling, Phase::cleaning});
  s.ok(AdvanceReorg{1, Phase::none, 5});
  CHECK((job().state == JobState::done && job().moved == kLot + 2 && job().rows_moved == 105));
  CHECK(spread(s) == kLot + 3);
  CHECK(s.c.next_job_to_run() == nullptr);
  CHECK_FALSE(s.ok(s.reorganise("")).changed);
}

TEST_CASE("a job that is asked for while another one runs waits for its turn") {
  Story s = with_tables(3);
  s.ok(s.reorganise("t0"));
  const CommandResult second = s.ok(s.reorganise(""));
  CHECK(second.ids == std::vector<std::uint64_t>{2});
  CHECK(s.c.jobs.at(2).state == JobState::waiting);
  CHECK(s.c.jobs.at(2).total == 3);  // t0 is on its way, and may come back
  SECTION("the same again is no change: it names the job that does it") {
    for (const char* table : {"t1", "", "t0"}) {
      const CommandResult o = s.ok(s.reorganise(table));
      CHECK_FALSE(o.changed);
      CHECK(o.ids == std::vector<std::uint64_t>{std::string(table) == "t0" ? 1u : 2u});
    }
    CHECK(s.c.jobs.size() == 2);
  }
  SECTION("it runs when the first one has ended") {
    s.refused(Error::version_moved, ContinueReorg{2});
    s.finish(1);
    s.ok(LeaderStarts{9});  // is no concern of a job that waits
    CHECK(s.c.next_job_to_run()->id == 2);
    s.ok(ContinueReorg{2});
    CHECK(s.c.running_job()->leader_number == 2);
    s.finish(2);
    CHECK(spread(s) == 3);
  }
  SECTION("it can be cancelled") {
    s.ok(AbortReorg{2, Error::cancelled, "no"});
    CHECK((s.c.jobs.at(2).state == JobState::rolled_back && s.c.jobs.at(2).moved == 0));
    s.finish(1);
    CHECK(s.c.next_job_to_run() == nullptr);
  }
  SECTION("only so many wait") {
    s.ok(CreateTable{table_named("x"), false});
    for (std::uint32_t i = 1; i < limits::kJobsWaitingMax; i++) s.ok(s.reorganise("x", {i % 2}, false));
  }
}

TEST_CASE("new tables keep off a group that is being emptied") {
  Story s = with_tables(1);
  s.ok(s.reorganise(""));
  s.finish(1);
  s.ok(s.reorganise("", {1}));
  s.ok(s.create("new"));
  CHECK(s.c.table("new")->distribution.groups == std::vector<GroupId>{0, 0});
  s.finish(2);
  s.ok(DropGroup{1});
}

TEST_CASE("a waiting drain forgets a group that is dropped, because a new one may take its id") {
  Story s = with_tables(2);
  s.ok(RaiseLevel{kNewestLevel});
  s.ok(s.reorganise(""));
  s.finish(1);
  s.ok(s.reorganise("t0", {1}));
  s.ok(s.reorganise("t1", {1}));
  s.finish(2);
  s.ok(DropTable{"t1"});
  REQUIRE(being_drained(s.c, 1));
  s.ok(DropGroup{1});
  CHECK(!being_drained(s.c, 1));
}

TEST_CASE("a job of many tables that is cancelled says how many have moved") {
  Story s = with_tables(kLot + 3);
  s.ok(s.reorganise(""));
  const auto job = [&]() -> const Job& { return s.c.jobs.at(1); };
  SECTION("before the commit point: the lot is rolled back") {
    s.advance(1, {Phase::doubling, Phase::copying});
    s.ok(AbortReorg{1, Error::cancelled, "no"});
    CHECK((job().state == JobState::rolled_back && job().moved == 0));
    CHECK(spread(s) == 0);
  }
  SECTION("past it: the lot arrives, the rest stays") {
    s.advance(1, {Phase::doubling, Phase::copying, Phase::deciding, Phase::switched});
    CHECK(s.ok(AbortReorg{1, Error::cancelled, "no"}).text.find("complete their move") != std::string::npos);
    s.refused(Error::past_commit_point, AbortReorg{1, Error::cancelled, "no"});
    s.advance(1, {Phase::settling, Phase::cleaning, Phase::none});
    CHECK((job().state == JobState::rolled_back && job().moved == kLot && job().error == Error::cancelled));
    CHECK(spread(s) == kLot);
  }
  SECTION("between two lots") {
    s.finish(1);
    s.ok(AbortReorg{1, Error::cancelled, "no"});
    CHECK((job().state == JobState::rolled_back && job().moved == kLot));
  }
  CHECK(s.c.running_job() == nullptr);
  s.ok(s.reorganise(""));
}

TEST_CASE("a lot of which one table has left copies is rolled back table by table") {
  Story s = with_tables(1);
  s.ok(s.reorganise(""));
  s.finish(1);  // t0 lies on both groups
  s.ok(CreateGroups{{{5, 6}}});
  s.ok(s.create("u"));  // on all three
  s.ok(s.reorganise("", {1}));
  REQUIRE(s.c.jobs.at(2).tables.size() == 2);
  s.advance(2, {Phase::doubling, Phase::copying});
  s.ok(AbortReorg{2, Error::cancelled, "no"});
  CHECK((s.c.jobs.at(2).undoing && s.c.jobs.at(2).phase == Phase::settling));
  for (const TableId id : s.c.jobs.at(2).tables) CHECK(s.c.table(id)->distribution.phase == Phase::settling);
  s.advance(2, {Phase::cleaning, Phase::none});
  CHECK(s.c.jobs.at(2).state == JobState::rolled_back);
  CHECK(s.c.table("t0")->distribution.phase == Phase::none);
}

TEST_CASE("a queue whose target group has died ends the job, with the reason") {
  Story s = with_tables(kLot + 1);
  s.ok(s.reorganise(""));
  s.finish(1);
  s.ok(CreateTable{table_named("x"), false});
  s.ok(s.down(3));
  s.ok(s.down(4, true));
  s.ok(ContinueReorg{1});
  const Job& j = s.c.jobs.at(1);
  CHECK((j.state == JobState::rolled_back && j.error == Error::not_ready && j.moved == kLot));
  CHECK(j.detail.find("node group 1 has no member in sync") != std::string::npos);
}

TEST_CASE("the pace of a job can be changed while it is active, and ends with it") {
  Story s = with_tables(2);
  StartReorg start = s.reorganise("t0");
  start.pace = {500, 5000, false};
  const auto bytes = [&] {
    Command c{{}, 0, start};
    Writer w;
    encode(w, c);
    Reader r(w.view());
    Command back;
    REQUIRE((decode(r, &back) && r.done()));
    return std::get<StartReorg>(back.body).pace;
  };
  CHECK(bytes() == start.pace);
  s.ok(start);
  const auto pace = [&]() -> const Pace& { return s.c.jobs.at(1).pace; };
  CHECK(pace() == Pace{500, 5000, false});
  CHECK(s.ok(ChangePace{1, {}, {}, true}).changed);
  CHECK(pace() == Pace{500, 5000, true});
  CHECK_FALSE(s.ok(ChangePace{1, 500, {}, true}).changed);
  CHECK(s.ok(ChangePace{1, 0, 0, {}}).changed);
  CHECK(pace() == Pace{0, 0, true});
  s.refused(Error::no_such_job, ChangePace{7, 1, {}, {}});
  s.ok(AbortReorg{1, Error::cancelled, "no"});
  CHECK(pace() == Pace{});
  s.refused(Error::no_such_job, ChangePace{1, 1, {}, {}});
}

TEST_CASE("a paused job that is cancelled removes its copies all the same") {
  Story s = small_cluster(6);
  s.ok(CreateGroups{{{3, 4}}});
  s.ok(s.create("t"));
  s.ok(s.reorganise("t", {1}));
  s.advance(1, {Phase::doubling, Phase::copying});
  s.ok(ChangePace{1, {}, {}, true});
  s.ok(AbortReorg{1, Error::cancelled, "no"});
  CHECK((s.c.jobs.at(1).undoing && !s.c.jobs.at(1).pace.paused));
}
