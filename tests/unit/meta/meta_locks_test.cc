// Table locks, and the exchange of a table for its copy.
#include "meta/loads.h"
#include "meta/names.h"
#include "meta/old_levels.h"
#include "unit/meta/meta_journal.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::meta;
using namespace ndb::meta::test;

namespace {

using Mode = TableLockMode;
constexpr TableLockId kLock = 7, kOtherLock = 8;
constexpr std::uint64_t kOwner = 100, kOtherOwner = 200;
const std::string kCopy = "t#sql-copy";

Table child_of(const std::string& parent, const std::string& name) {
  Table t = table_named(name);
  t.foreign = {{"f", {0}, parent, {"id"}}};
  return t;
}

struct Locks : Story {
  Locks() : Story(small_cluster()) {
    ok(RaiseLevel{kLevelWithTableLocks});
    ok(create("t"));
  }
  CommandResult under_lock(CommandBody body) { return apply(Command{{78, random++}, 0, std::move(body), {}, kLock}); }
  // Returns the id of the copy, in which "v" is called "w".
  TableId lock_and_copy() {
    ok(LockTables{kLock, kOwner, {{"t", Mode::alter}}});
    Table copy = table_named(kCopy);
    copy.columns[1].name = "w";
    REQUIRE(under_lock(CreateTable{copy}).changed);
    return c.table(kCopy)->id;
  }
  // Returns the request, whose outcome is that of the seal.
  RequestId begin_exchange(const Table& result) {
    const CommandResult sealed = under_lock(ExchangeTable{"t", result});
    INFO(sealed.text);
    REQUIRE(sealed.changed);
    return {78, random - 1};
  }
  void end_seal() { ok(EndSeal{c.seals.begin()->first, c.seals.begin()->second.view}); }
};

}  // namespace

TEST_CASE("locks need their feature level, an id, and tables of a user") {
  Story s = small_cluster();
  CreateTable create = s.create("t");
  create.table.unique = {{"u", {1}}};
  s.ok(RaiseLevel{kLevelWithTableLocks - 1});
  s.ok(create);
  s.refused(Error::illegal_change, LockTables{kLock, kOwner, {{"t"}}});
  s.ok(RaiseLevel{kLevelWithTableLocks});
  s.refused(Error::bad_message, LockTables{0, kOwner, {{"t"}}});
  s.refused(Error::no_such_table, LockTables{kLock, kOwner, {{"t"}, {"missing"}}});
  s.refused(Error::bad_definition, LockTables{kLock, kOwner, {{"t$u"}}});
  const View view = s.c.view;
  CHECK(s.ok(LockTables{kLock, kOwner, {{"T"}}}).changed);
  CHECK(s.c.locks.at(kLock).tables[0].name == "t");
  CHECK(s.c.view == view);
  CHECK_FALSE(s.ok(LockTables{kLock, kOwner, {{"t"}}}).changed);
}

TEST_CASE("only read locks are shared between owners, and no table has two copies") {
  const Mode held = GENERATE(Mode::read, Mode::alter, Mode::write);
  const Mode wanted = GENERATE(Mode::read, Mode::alter, Mode::write);
  const std::uint64_t owner = GENERATE(as<std::uint64_t>(), kOwner, kOtherOwner);
  Locks s;
  s.ok(s.create("free"));
  s.ok(LockTables{kLock, kOwner, {{"t", held}}});
  const LockTables second{kOtherLock, owner, {{"free", Mode::write}, {"t", wanted}}};
  const bool conflicts =
      owner == kOwner ? held == Mode::alter && wanted == Mode::alter : held != Mode::read || wanted != Mode::read;
  CHECK(s.apply(second).error == (conflicts ? Error::schema_busy : Error::ok));
  CHECK_FALSE(s.ok(UnlockTables{kLock, kOtherOwner}).changed);
  CHECK(s.ok(UnlockTables{kLock, kOwner}).changed);
  CHECK(s.ok(second).changed == conflicts);
}

TEST_CASE("a rewrite may lock a table before its owner creates it") {
  Locks s;
  const LockTables early{kLock, kOwner, {{"new", Mode::alter}, {"new", Mode::write}}};
  s.refused(Error::no_such_table, early);
  s.ok(RaiseLevel{kLevelWithEarlyLocks});
  s.refused(Error::no_such_table, LockTables{kLock, kOwner, {{"new", GENERATE(Mode::alter, Mode::write)}}});
  s.ok(early);
  s.refused(Error::schema_busy, s.create("new"));
  CHECK(s.under_lock(s.create("new")).changed);
  s.ok(UnlockTables{kLock, kOwner});
  CHECK(s.c.table("new") != nullptr);
}

TEST_CASE("the end of a rewrite truncates a table whose load has not dropped its copy") {
  enum Stage : std::uint8_t { locked, marked, sealed, dropped };
  const Stage stage = GENERATE(locked, marked, sealed, dropped);
  const bool has_level = GENERATE(true, false);
  Locks s;
  s.ok(RaiseLevel{static_cast<std::uint8_t>(has_level ? kLevelWithUndoneLoads : kLevelWithUndoneLoads - 1)});
  s.ok(CreateTable{child_of("t", "child")});
  const TableId loaded = s.c.table("t")->id;
  s.ok(LockTables{kLock, kOwner, {{"t", Mode::alter}, {"t", Mode::write}}});
  Table copy = table_named(kCopy);
  copy.first_number = 500;
  if (stage >= marked) REQUIRE(s.under_lock(CreateTable{copy}).changed);
  if (stage >= sealed) REQUIRE(s.under_lock(SealTable{kCopy}).changed);
  if (stage >= dropped) s.end_seal();
  s.ok(UnlockTables{kLock, kOwner});
  if (!s.c.seals.empty()) s.end_seal();
  const bool is_undone = has_level && stage == marked;
  CHECK((s.c.table("t")->id != loaded) == is_undone);
  CHECK(s.c.table("t")->first_number == (is_undone ? 500U : 0U));
  CHECK(s.c.table("t")->children == std::vector<std::string>{"child"});
  CHECK(s.c.table(kCopy) == nullptr);
  CHECK(s.under_lock(SealTable{kCopy}).error == Error::lease_expired);
}

TEST_CASE("a late proposal does not bring a lock back") {
  Locks s;
  const LockTables lock{kLock, kOwner, {{"t", Mode::write}}};
  if (GENERATE(true, false)) s.ok(lock);
  s.ok(UnlockTables{kLock, kOwner});
  s.refused(Error::lease_expired, lock);
  CHECK(s.c.locks.empty());
}

TEST_CASE("only the owner changes the definition of a locked table, and only while the lock lasts") {
  Locks s;
  s.ok(s.create("free"));
  s.ok(LockTables{kLock, kOwner, {{"t", Mode::write}}});
  const SealTable truncate{"t", false, true};
  s.refused(Error::schema_busy, DropTable{"T"});
  s.refused(Error::schema_busy, truncate);
  s.refused(Error::schema_busy, RedefineTable{table_named("t")});
  s.refused(Error::schema_busy, RenameTables{{{"free", "other", ""}, {"t", "free", ""}}});
  s.refused(Error::schema_busy, s.create(kCopy));
  s.ok(DropTable{"free"});

  CHECK(s.under_lock(truncate).changed);
  s.end_seal();
  s.refused(Error::schema_busy, DropTable{"t"});
  s.ok(UnlockTables{kLock, kOwner});
  CHECK(s.under_lock(DropTable{"t"}).error == Error::lease_expired);
  s.ok(DropTable{"t"});
}

TEST_CASE("a copy replaces its table at the end of a seal") {
  Locks s;
  const TableId old = s.c.table("t")->id, copy = s.lock_and_copy();
  const TableIdentity identity = s.c.journal.identity_of(*s.c.table(copy));
  const std::uint64_t first_event = s.c.journal.next;
  const std::string name = GENERATE("t", "renamed");
  s.refused(Error::schema_busy, ExchangeTable{"t", table_named(name)});
  const RequestId request = s.begin_exchange(table_named(name));
  CHECK(s.c.awaits_seal(request));
  CHECK(s.c.table("t")->id == old);
  CHECK(s.c.journal.next == first_event);

  s.end_seal();
  CHECK(s.c.outcome_of(request)->changed);
  REQUIRE(s.c.tables.size() == 1);
  CHECK(s.c.table(copy)->name == name);
  CHECK(s.c.table(copy)->columns[1].name == "w");
  CHECK(s.c.journal.identity_of(*s.c.table(copy)) == identity);
  std::vector<std::string> expected{"t>", kCopy + ">t"};
  if (name != "t") expected.emplace_back("t>renamed");
  CHECK(names_in(events_from(s.c, first_event)) == expected);
  s.ok(UnlockTables{kLock, kOwner});
  CHECK(s.c.table(name)->id == copy);
}

TEST_CASE("the end of a lock drops its copy, and refuses the exchange") {
  Locks s;
  const TableId old = s.c.table("t")->id;
  s.lock_and_copy();
  const bool is_sealed = GENERATE(false, true), restarts = GENERATE(false, true);
  const RequestId request = is_sealed ? s.begin_exchange(table_named("t")) : RequestId{};
  const EndSeal late{old, s.c.version};
  if (restarts) {
    s.ok(s.down(1));
    s.ok(s.down(2, true));
    for (const NodeId id : {NodeId{1}, NodeId{2}}) {
      NodeJoins joins = s.joins(id);
      joins.initial = false;
      s.ok(joins);
    }
    s.ok(RestartCluster{{{1, s.node(1).incarnation}, {2, s.node(2).incarnation}}, s.c.durable_epoch});
  } else {
    s.ok(UnlockTables{kLock, kOwner});
  }
  CHECK((s.c.locks.empty() && s.c.seals.empty()));
  if (is_sealed) CHECK(s.c.outcome_of(request)->error == Error::lease_expired);
  CHECK_FALSE(s.ok(late).changed);
  CHECK(s.under_lock(ExchangeTable{"t", table_named("t")}).error == Error::lease_expired);
  CHECK(s.c.tables.size() == 1);
  CHECK(s.c.table("t")->id == old);
}

TEST_CASE("a companion changes with its table, or not at all") {
  const std::string fate = GENERATE("replaced", "made", "dropped");
  const int ends_after = GENERATE(0, 1, 2);  // entries of the exchange
  const bool is_older = GENERATE(false, true);
  CAPTURE(fate, ends_after, is_older);
  Locks s;
  if (fate != "made") s.ok(s.create("u"));
  if (is_older) s.ok(DropTable{"t"}), s.ok(s.create("t"));
  const auto ids = [&](const std::string& suffix) {
    const Table* u = s.c.table("u" + suffix);
    return std::vector<TableId>{s.c.table("t" + suffix)->id, u != nullptr ? u->id : 0};
  };
  s.ok(LockTables{kLock, kOwner, {{"t", Mode::alter}, {"u", fate == "dropped" ? Mode::drop : Mode::alter}}});
  s.refused(Error::schema_busy, s.create("u"));
  s.refused(Error::schema_busy, s.create("u#sql-copy"));
  REQUIRE(s.under_lock(s.create(kCopy)).changed);
  if (fate != "dropped") {
    CHECK(s.under_lock(ExchangeTable{"t", table_named("t")}).error == Error::no_such_table);
    REQUIRE(s.under_lock(s.create("u#sql-copy")).changed);
  }
  const auto before = ids(""), after = ids("#sql-copy");
  const RequestId request = ends_after > 0 ? s.begin_exchange(table_named("t")) : RequestId{};
  CHECK(ids("") == before);
  if (ends_after > 0) CHECK(s.c.seals.size() == (fate == "made" ? 1 : 2));
  if (ends_after > 1) s.end_seal();
  s.ok(UnlockTables{kLock, kOwner});
  CHECK(ids("") == (ends_after > 1 ? after : before));
  if (ends_after > 0) CHECK(s.c.outcome_of(request)->error == (ends_after > 1 ? Error::ok : Error::lease_expired));
  CHECK((s.c.locks.empty() && s.c.seals.empty()));
  CHECK(s.c.tables.size() == (s.c.table("u") != nullptr ? 2 : 1));
}

TEST_CASE("a lock has one companion at most, and only beside a table that it alters") {
  Locks s;
  s.refused(Error::bad_message, LockTables{kLock, kOwner, {{"t", Mode::drop}}});
  s.refused(Error::bad_message, LockTables{kLock, kOwner, {{"t", Mode::alter}, {"T", Mode::drop}}});
  s.refused(Error::bad_message,
            LockTables{kLock, kOwner, {{"t", Mode::alter}, {"u", Mode::alter}, {"v", Mode::alter}}});
  s.refused(Error::no_such_table, LockTables{kLock, kOwner, {{"u", Mode::alter}, {"t", Mode::alter}}});
}

TEST_CASE("a copy that was lost with its node group does not replace the table") {
  Locks s;
  const TableId old = s.c.table("t")->id;
  s.lock_and_copy();
  const RequestId request = s.begin_exchange(table_named("t"));
  s.ok(s.down(1));
  s.ok(s.down(2, true));
  s.end_seal();
  CHECK(s.c.outcome_of(request)->error == Error::node_failure);
  CHECK(s.c.table("t")->id == old);
}

TEST_CASE("a copy that is being moved outlasts its lock, which then locks nothing") {
  Locks s;
  s.lock_and_copy();
  s.ok(CreateGroups{{{3, 4}}});
  const std::uint64_t job = s.ok(s.reorganise(kCopy)).ids.at(0);
  CHECK(s.ok(UnlockTables{kLock, kOwner}).changed);
  CHECK(s.c.locks.at(kLock).ended);
  CHECK(s.under_lock(ExchangeTable{"t", table_named("t")}).error == Error::lease_expired);
  s.refused(Error::schema_busy, LockTables{kOtherLock, kOtherOwner, {{"t", Mode::alter}}});
  s.ok(LockTables{kOtherLock, kOtherOwner, {{"t", Mode::write}}});
  CHECK_FALSE(s.ok(UnlockTables{kLock, kOwner}).changed);
  s.finish(job);
  CHECK(s.ok(UnlockTables{kLock, kOwner}).changed);
  CHECK(s.c.table(kCopy) == nullptr);
}

TEST_CASE("children, parents and keys to itself follow a table through its exchange") {
  Locks s;
  s.ok(DropTable{"t"});
  s.ok(s.create("parent"));
  Table t = child_of("parent", "t");
  t.foreign.push_back({"own", {0}, "t", {"id"}});
  s.ok(CreateTable{t});
  s.ok(CreateTable{child_of("t", "child")});
  const TableId copy = s.lock_and_copy();
  const std::string name = t.name = GENERATE("t", "renamed");
  s.begin_exchange(t);
  s.end_seal();

  const Table& now = *s.c.table(copy);
  REQUIRE(now.name == name);
  CHECK(now.foreign == std::vector<ForeignKey>{{"f", {0}, "parent", {"id"}}, {"own", {0}, name, {"id"}}});
  CHECK(supporting_index(now, now.foreign[0]) != nullptr);
  CHECK_THAT(now.children, Catch::UnorderedEquals(std::vector<std::string>{"child", name}));
  CHECK(s.c.table("parent")->children == std::vector{name});
  CHECK(s.c.table("child")->foreign == child_of(name, "child").foreign);
}

TEST_CASE("a key follows a parent that is renamed during the copy") {
  Locks s;
  s.ok(DropTable{"t"});
  s.ok(s.create("parent"));
  const Table t = child_of("parent", "t");
  s.ok(CreateTable{t});
  s.lock_and_copy();
  const bool is_sealed = GENERATE(false, true);
  if (is_sealed) s.begin_exchange(t);
  s.ok(RenameTables{{{"parent", "renamed", ""}}});
  if (!is_sealed) s.begin_exchange(t);
  s.end_seal();
  CHECK(s.c.table("t")->foreign == child_of("renamed", "t").foreign);
  CHECK(s.c.table("renamed")->children == std::vector<std::string>{"t"});
}

TEST_CASE("a copy that a child cannot refer to is refused before the seal") {
  Locks s;
  s.ok(CreateTable{child_of("t", "child")});
  s.ok(LockTables{kLock, kOwner, {{"t", Mode::alter}}});
  CHECK(s.under_lock(ExchangeTable{"t", table_named("t")}).error == Error::no_such_table);
  Table copy = table_named(kCopy);
  copy.columns[0].type = Type::date;
  REQUIRE(s.under_lock(CreateTable{copy}).changed);
  CHECK(s.under_lock(ExchangeTable{"t", table_named("t")}).error == Error::bad_definition);
  CHECK(s.c.seals.empty());
}

TEST_CASE("a backup of a table also holds its copy") {
  Locks s;
  const bool copies_first = GENERATE(true, false);
  if (copies_first) s.lock_and_copy();
  s.ok(StartBackup{0, {"t"}, {}, 0});
  if (!copies_first) s.lock_and_copy();
  CHECK(s.c.running_backup()->holds(s.c.table(kCopy)->id));
}

TEST_CASE("a command keeps its lock in its encoding") {
  Command command{{1, 2}, 3, DropTable{"t"}, {}, kLock}, back;
  if (GENERATE(false, true)) command.provenance.origin = {4, 5};
  Writer w;
  encode(w, command);
  Reader r(w.view());
  REQUIRE((decode(r, &back) && r.done()));
  CHECK(back.lock == kLock);
  CHECK(back.provenance == command.provenance);
}

TEST_CASE("a client's catalog has the locks, whole and in part") {
  Locks s;
  if (GENERATE(false, true)) s.ok(CreateDatabase{{"shop"}});
  Catalog client;
  const auto fetch = [&](const Tables* before) {
    Writer w;
    encode_for_client(w, s.c, before);
    Reader r(w.view());
    REQUIRE((decode_for_client(r, &client) && r.done()));
    CHECK(client.locks == s.c.locks);
    CHECK(client.databases == s.c.databases);
    CHECK(client.disk.unused());
  };
  s.lock_and_copy();
  fetch(nullptr);
  Tables before = s.c.tables;
  s.begin_exchange(table_named("t"));
  fetch(&before);
  CHECK(client.locks.at(kLock).result != nullptr);
  s.ok(UnlockTables{kLock, kOwner});
  fetch(&before);
  CHECK(client.locks.empty());
}
