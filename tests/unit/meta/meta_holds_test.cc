// Jobs and tables that a statement holds.
#include "meta/old_levels.h"
#include "unit/meta/meta_journal.h"
#include "meta/online_copies.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::meta;
using namespace ndb::meta::test;

namespace {

struct HoldStory : Story {
  using Step = ChangeSqlServers::Step;

  explicit HoldStory(std::uint8_t level = kLevelWithHolds) {
    configure(image_of(2, {1, 2}));
    join({1, 2});
    ok(StartCluster{{1, 2}});
    ok(RaiseLevel{level});
    ok(create("t"));
    ok(step(Step::join, 0));
    lease = c.version;
  }
  ChangeSqlServers step(Step which, std::uint64_t id) const { return {which, c.sql_servers.term, id}; }
  CommandResult held(CommandBody body) {
    Writer w;
    encode(w, Command{{}, 0, std::move(body), {}, 0, {lease, 7}});
    Reader r(w.view());
    Command command;
    REQUIRE(decode(r, &command));
    return apply(command);
  }
  void run_job() {
    for (int i = 0; i < 10; i++) apply(AdvanceAlteration{1, c.jobs.at(1).view});
  }

  LeaseId lease = 0;
};

}  // namespace

TEST_CASE("a held job commits only after its release") {
  using enum ChangeSqlServers::Step;
  HoldStory s;
  Table t = table_named("t");
  t.unique = {{"u", {1}}};
  if (GENERATE(false, true)) t.columns[1].nullable = false;  // a rebuild
  REQUIRE(s.held(RedefineTable{t}).changed);
  const Version hold = s.c.version;
  s.run_job();
  CHECK(s.c.jobs.at(1).phase == Phase::deciding);
  CHECK_FALSE(awaits_sql_servers(s.c, s.c.jobs.at(1)));

  SECTION("and then without its server") {
    s.ok(s.step(release, hold));
    CHECK_FALSE(s.ok(s.step(abandon, hold)).changed);
    s.ok(s.step(leave, s.lease));
    s.run_job();
    CHECK(s.c.table("t")->unique.size() == 1);
  }
  SECTION("which comes too late after the end of its statement or its lease") {
    s.ok(GENERATE(false, true) ? s.step(abandon, hold) : s.step(leave, s.lease));
    s.refused(Error::lease_expired, s.step(release, hold));
    s.run_job();
    s.ok(AbortReorg{1, Error::cancelled, {}});
    s.run_job();
    CHECK(s.c.jobs.at(1).state == JobState::rolled_back);
  }
  CHECK(s.c.sql_servers.holds.empty());
}

TEST_CASE("a held request makes no change that would count at once") {
  HoldStory s;
  Table t = table_named("t");
  t.comment = "new";
  CHECK_FALSE(s.held(RedefineTable{t}).changed);
  CHECK(s.held(DropTable{"t"}).error == Error::bad_message);
  CHECK(HoldStory(kLevelWithSqlServers).held(s.create("u")).error == Error::illegal_change);
}

TEST_CASE("the hold on a table ends with the table") {
  HoldStory s;
  REQUIRE(s.held(s.create("u")).changed);
  CHECK(s.c.sql_servers.holds.at(s.c.version).table == s.c.table("u")->id);
  s.ok(DropTable{"u"});
  CHECK(s.c.sql_servers.holds.empty());
}

TEST_CASE("the events of a new table say whether it is held, except to an older reader") {
  HoldStory s;
  const std::uint64_t first = s.c.journal.next;
  REQUIRE(s.held(s.create("u")).changed);
  s.ok(s.step(HoldStory::Step::release, s.c.version));
  CHECK(s.c.view == s.c.version);
  const std::vector<SchemaEvent> events = events_from(s.c, first);
  REQUIRE(events.size() == 2);
  CHECK((events[0].held && !events[0].only_releases()));
  CHECK((!events[1].held && events[1].only_releases()));
  CHECK(s.c.journal.identity_of(*s.c.table("u")) == events[0].after.identity);

  for (const std::uint8_t level : {kLevelWithSqlServers, kLevelWithHolds}) {
    Writer page;
    write_journal_page(s.c, first, 0, 1 << 20, page, level);
    Reader r(page.view().substr(sizeof(JournalPage)));
    SchemaEvent e;
    decode(r, &e);
    CHECK(e.held == (level == kLevelWithHolds));
    decode(r, &e);
    CHECK((e.implied && r.done()));
  }
}

TEST_CASE("a lock accepts a held copy, which replaces its table only after its release") {
  using Mode = TableLockMode;
  constexpr TableLockId kLock = 7;
  const bool has_level = GENERATE(true, false);
  HoldStory s(has_level ? kLevelWithOnlineCopies : kLevelWithOnlineCopies - 1);
  REQUIRE(s.held(s.create("t#sql-copy")).changed);
  const Version hold = s.c.version;
  const LockTables lock{kLock, 100, {{"t", Mode::alter}}};
  if (!has_level) {
    s.refused(Error::illegal_change, lock);
    return;
  }
  s.refused(Error::schema_busy, LockTables{kLock, 100, {{"t", Mode::alter}, {"t", Mode::write}}});
  s.ok(lock);
  const auto exchange = [&] {
    return s.apply(Command{{78, s.random++}, 0, ExchangeTable{"t", table_named("t")}, {}, kLock});
  };
  CHECK(exchange().error == Error::illegal_change);
  if (GENERATE(true, false)) {
    s.ok(s.step(ChangeSqlServers::Step::release, hold));
    CHECK(exchange().changed);
  }
  s.ok(UnlockTables{kLock, 100});
  CHECK(s.c.table("t#sql-copy") == nullptr);
  CHECK(s.c.sql_servers.holds.empty());
}
