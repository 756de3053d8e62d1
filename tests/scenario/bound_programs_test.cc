// Triggers and the global read lock bind the clients that are no SQL servers.
#include "blocking_client.h"
#include "client/table_lock.h"
#include "compat/object_state.h"
#include "objects/table_triggers.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

struct BoundPrograms : TwoApplications {
  static constexpr meta::TableLockId kLockId = 7;

  BoundPrograms() {
    REQUIRE(a("CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 0), (2, 0)").empty());
    b.cluster->refresh();
  }

  void note(meta::TriggerEvents events, const char* table = "t") {
    b.cluster->refresh();
    const auto catalog = b.cluster->catalog();
    REQUIRE_FALSE(objects::note_triggers(*b.cluster, {{catalog->table(table)->id, events}}, catalog->version));
  }

  bool is_refused(const std::string& statement) {
    a(statement);
    INFO(a.failure.sentence());
    REQUIRE((!a.failure || a.failure.error == Error::server_rule));
    return a.failure.text.find("has a trigger") != std::string::npos;
  }

  Failure lock(std::vector<meta::LockedTable> tables) {
    const Time end = run.world.now() + 10 * kSecond;
    return client::TableLocker(*b.cluster).lock(kLockId, std::move(tables), [&](const Failure&) {
      return run.world.now() < end ? Failure{} : Failure{Error::timed_out, {}};
    });
  }
  Failure unlock() { return lock({}); }
};

// Writes the row (1, 7) in one request, which waits a minute for its lock.
class PatientWriter final : public sim::Actor {
 public:
  explicit PatientWriter(client::Table table) : table_(std::move(table)) {}

  Time act(Time now, client::ClientMachine& m) override {
    if (!m.catalog()) return now + kMillisecond;
    if (std::exchange(has_sent_, true)) return kNever;
    Writer image;
    REQUIRE(table_.shape().encode({{store::Value::of_int(1), store::Value::of_int(7)}}, image) == Error::ok);
    store::KeyBuffer buffer;
    const Bytes key = table_.shape().key_of(image.view(), buffer);
    const client::Handle h = m.open();
    m.set_lock_wait(h, 60 * kSecond);
    m.add(h, wire::Op::write, table_.id(), table_.shape().hash(key), key, image.view());
    m.send(h, wire::kCommit);
    return kNever;
  }
  void answered(Time, const client::RequestResult& r, client::ClientMachine& m) override {
    has_committed = r.state == wire::TxnState::committed;
    m.release(r.handle);
  }
  void lost() override {}

  bool has_committed = false;

 private:
  const client::Table table_;
  bool has_sent_ = false;
};

}  // namespace

TEST_CASE("triggers: the event is found behind any names and comments") {
  const auto events_in = [](const std::string& head) {
    Writer row;
    compat::put_row({{"head", head}}, row);
    return objects::events_of_trigger(row.view());
  };
  CHECK(events_in("CREATE DEFINER=`root`@`localhost` TRIGGER adds AFTER INSERT ") == meta::kOnInsert);
  CHECK(events_in("CREATE DEFINER=`insert`@`%` trigger `a``delete` before\nupdate\n") == meta::kOnUpdate);
  CHECK(events_in("CREATE TRIGGER on_insert /* update */ AFTER -- insert\n DELETE # it's no update\n") ==
        meta::kOnDelete);
  CHECK(events_in("CREATE TRIGGER \"update\" BEFORE UPDATE OF n ") == meta::kOnUpdate);
  CHECK(events_in("CREATE TRIGGER `g AFTER INSERT") == meta::kOnAnyWrite);
}

TEST_CASE_METHOD(BoundPrograms, "triggers: a client with an old catalog refuses exactly the writes that fire one") {
  const meta::TriggerEvents event = GENERATE(meta::kOnInsert, meta::kOnUpdate, meta::kOnDelete);
  note(event);
  CHECK(is_refused("INSERT INTO t VALUES (3, 0)") == (event == meta::kOnInsert));
  CHECK(is_refused("UPDATE t SET n = 1 WHERE id = 1") == (event == meta::kOnUpdate));
  CHECK(is_refused("UPDATE t SET id = 9 WHERE id = 1") == (event == meta::kOnUpdate));
  CHECK(is_refused("DELETE FROM t WHERE id = 2") == (event == meta::kOnDelete));
  const std::string rows = a("SELECT * FROM t ORDER BY id");
  CHECK(rows == (event == meta::kOnInsert ? "9 1 " : event == meta::kOnUpdate ? "1 0 3 0 " : "2 0 3 0 9 1 "));
  note(0);
  CHECK(a("INSERT INTO t VALUES (4, 0); UPDATE t SET n = 2; DELETE FROM t WHERE id != 4; SELECT * FROM t") == "4 2 ");
}

TEST_CASE_METHOD(BoundPrograms, "triggers: batches are refused, while cascades and SQL servers go on") {
  REQUIRE(a("CREATE TABLE child (id INT PRIMARY KEY REFERENCES t (id) ON DELETE CASCADE); INSERT INTO child VALUES (1)")
              .empty());
  note(meta::kOnAnyWrite, "child");
  client::Batch batch = a.cluster->batch();
  batch.write(*a.cluster->table("child"), {{store::Value::of_int(2)}});
  const auto failed = batch.finish();
  REQUIRE(failed.size() == 1);
  CHECK(failed.front().error == Error::server_rule);
  CHECK(a("DELETE FROM t WHERE id = 1; SELECT count(*) FROM child") == "0 ");
  a.cluster->act_for_sql_server();
  CHECK(a("INSERT INTO child VALUES (2); SELECT * FROM child") == "2 ");
}

TEST_CASE_METHOD(BoundPrograms, "triggers: the lock of CREATE TRIGGER waits for an open transaction") {
  const std::vector<meta::LockedTable> tables{meta::kSpareServers, {"t", meta::TableLockMode::read}};
  REQUIRE(a("BEGIN; INSERT INTO t VALUES (3, 0)").empty());
  CHECK(lock(tables).error == Error::timed_out);
  CHECK(a("COMMIT").empty());
  CHECK_FALSE(lock(tables));
}

TEST_CASE_METHOD(BoundPrograms, "the global read lock holds back a commit until the lock's owner has died") {
  const bool is_open = GENERATE(true, false);
  if (is_open) REQUIRE(a("BEGIN; UPDATE t SET n = 1").empty());
  REQUIRE_FALSE(lock({meta::kSpareServers}));
  const Time death = run.world.now() + 3 * kSecond;
  run.world.after(3 * kSecond, [this] { run.world.kill(b.process, false); });
  CHECK(a(is_open ? "COMMIT" : "UPDATE t SET n = 1").empty());
  CHECK(run.world.now() > death);
  CHECK(a("SELECT sum(n) FROM t") == "2 ");
}

TEST_CASE_METHOD(BoundPrograms,
                 "under the global read lock, readers commit, and a writer times out without an effect") {
  REQUIRE_FALSE(lock({meta::kSpareServers}));
  CHECK(a("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; BEGIN; SELECT sum(n) FROM t; COMMIT") == "0 ");
  REQUIRE(a("BEGIN; UPDATE t SET n = 1").empty());
  a("COMMIT");
  CHECK(a.failure.error == Error::lock_timeout);
  REQUIRE_FALSE(unlock());
  CHECK(b("UPDATE t SET n = n + 5; SELECT sum(n) FROM t") == "10 ");
}

TEST_CASE_METHOD(BoundPrograms, "the global read lock does not wait for a commit that waits for an open transaction") {
  REQUIRE(a("BEGIN; UPDATE t SET n = 1 WHERE id = 1").empty());
  PatientWriter writer(*a.cluster->table("t"));
  run.world.start(run.cluster.add_client(writer, kClientLimit));
  run.world.run_for(kSecond);
  REQUIRE_FALSE(lock({meta::kSpareServers}));
  CHECK(a("ROLLBACK").empty());
  run.world.run_for(kSecond);
  CHECK(b("SELECT n FROM t WHERE id = 1") == "0 ");
  REQUIRE_FALSE(unlock());
  REQUIRE(run.world.run_until([&] { return writer.has_committed; }, 10 * kSecond));
  CHECK(b("SELECT n FROM t WHERE id = 1") == "7 ");
}
