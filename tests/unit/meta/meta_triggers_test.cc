// The catalog's notes about triggers, and the locks that spare SQL servers.
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::meta;
using namespace ndb::meta::test;

namespace {

struct NotedTable : Story {
  NotedTable() : Story(small_cluster()) {
    ok(RaiseLevel{kLevelWithTriggerNotes});
    ok(create("t"));
    ok(NoteTriggers{{{c.table("t")->id, kOnInsert}}, 0});
  }
  TriggerEvents events_of(const std::string& name) const { return c.triggered.of(c.table(name)->id).events; }
  void end_seal() { ok(EndSeal{c.seals.begin()->first, c.seals.begin()->second.view}); }
};

}  // namespace

TEST_CASE("notes about triggers and the global lock need their feature level") {
  Story s = small_cluster();
  s.ok(RaiseLevel{kLevelWithTriggerNotes - 1});
  s.ok(s.create("t"));
  s.refused(Error::illegal_change, NoteTriggers{{{s.c.table("t")->id, kOnInsert}}, 0});
  s.refused(Error::illegal_change, LockTables{1, 1, {kSpareServers}});
  s.ok(RaiseLevel{kLevelWithGlobalLocks});
  s.ok(LockTables{1, 1, {kSpareServers}});
  s.ok(LockTables{2, 2, {kSpareServers}});
  CHECK(has_global_lock(s.c.locks));
}

TEST_CASE_METHOD(NotedTable, "a new event is a new rule, and only a sender who has seen a note removes it") {
  const TableId id = c.table("t")->id;
  const Version noted = c.version;
  CHECK(c.table("t")->rules_view == noted);
  ok(NoteTriggers{{{id, kOnDelete}}, noted - 1});
  CHECK(events_of("t") == (kOnInsert | kOnDelete));
  const View view = c.view;
  ok(NoteTriggers{{{id, kOnDelete}}, c.version});
  CHECK(events_of("t") == kOnDelete);
  ok(NoteTriggers{{{id, 0}}, c.version});
  CHECK(c.triggered.empty());
  CHECK(c.view == view);
}

TEST_CASE_METHOD(NotedTable, "a note follows its table, and ends with it") {
  ok(create("u"));
  ok(RenameTables{{{"t", "aside", ""}, {"u", "t", ""}, {"aside", "u", ""}}});
  CHECK(events_of("t") == 0);
  ok(SealTable{"u", false, true});
  end_seal();
  CHECK(events_of("u") == kOnInsert);

  constexpr TableLockId kCopying = 7;
  ok(LockTables{kCopying, 1, {{"u", TableLockMode::alter}}});
  REQUIRE(apply(Command{{78, 1}, 0, create("u#sql-copy"), {}, kCopying}).changed);
  REQUIRE(apply(Command{{78, 2}, 0, ExchangeTable{"u", table_named("v")}, {}, kCopying}).changed);
  end_seal();
  ok(UnlockTables{kCopying, 1});
  CHECK(events_of("v") == kOnInsert);
  CHECK(c.triggered.all().size() == 1);

  ok(DropTable{"v"});
  CHECK(c.triggered.empty());
}

TEST_CASE_METHOD(NotedTable, "snapshots and a client's catalog have the notes") {
  Writer whole, for_client;
  encode(whole, c);
  encode_for_client(for_client, c, nullptr);
  for (const Writer* w : {&whole, &for_client}) {
    Reader r(w->view());
    Catalog received;
    REQUIRE(decode_for_client(r, &received));
    CHECK(r.done());
    CHECK(received.triggered == c.triggered);
  }
}
