// Direct requests, expected rows, and snapshots from a client's own rounds.
#include "blocking_client.h"
#include "client/reads/aggregate.h"
#include "probe_hits.h"
#include "sim/front_end.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

struct ShorterPaths : TwoApplications {
  explicit ShorterPaths(const char* parameters = "") : TwoApplications({.diskless = true, .parameters = parameters}) {
    REQUIRE(a("CREATE TABLE t (id INT PRIMARY KEY, n INT)").empty());
    for (int id = 1; id <= 20; id++) REQUIRE(a(fmt::format("INSERT INTO t VALUES ({}, 1)", id)).empty());
    table = *a.cluster->table("t");
  }
  std::string key(std::int64_t id) const {
    store::KeyBuffer buffer;
    return std::string(table.shape().key_of(image_of(table, {id}), buffer));
  }
  void add(client::Transaction& x, wire::Op op, std::int64_t id, std::int64_t n, std::uint8_t flags = 0) const {
    REQUIRE(!x.add(op, table, key(id), image_of(table, {id, n}), flags));
  }
  client::Transaction with_all_rows_locked() {
    client::Transaction x = a.cluster->begin({.lock_wait = kSecond});
    for (int id = 1; id <= 20; id++) REQUIRE(!x.add(wire::Op::read_exclusive, table, key(id)));
    REQUIRE(!x.execute());
    return x;
  }
  client::Table table;
};

TEST_CASE("a rollback undoes direct writes, and keeps the earlier ones that they have overtaken") {
  const bool meets_duplicate = GENERATE(false, true), sends_all = GENERATE(false, true);
  ShorterPaths s;
  client::Transaction x = s.with_all_rows_locked();
  s.add(x, wire::Op::replace, 1, 7);
  x.vouch_for_collected();
  const client::Mark mark = *x.mark();
  for (int id = 30; id < 40; id++) {
    s.add(x, wire::Op::insert, id, 100);
    REQUIRE(!x.execute());
    CHECK(x.collected() == 1);
  }
  if (meets_duplicate) {
    s.add(x, wire::Op::insert, 2, 100);
    CHECK(x.execute().error == Error::row_exists);
  }
  if (sends_all) REQUIRE(!x.execute());
  REQUIRE(!x.roll_back(mark));
  REQUIRE(!x.commit());
  CHECK(s.b("SELECT count(*), sum(n) FROM t") == "20 26 ");
}

TEST_CASE("a transaction that only sends direct requests is not idle") {
  ShorterPaths s("TransactionInactiveTimeout=200\n");
  client::Transaction x = s.with_all_rows_locked();
  for (int id = 30; id < 630; id++) {
    s.add(x, wire::Op::insert, id, 1);
    REQUIRE(!x.execute());
  }
  REQUIRE(!x.commit());
  CHECK(s.b("SELECT count(*) FROM t") == "620 ");
}

TEST_CASE("a write behind an expected row needs exactly that row") {
  ShorterPaths s;
  const auto swap = [&](std::int64_t id, std::int64_t expected) {
    client::Transaction x = s.a.cluster->begin();
    s.add(x, wire::Op::read_exclusive, id, expected, wire::kExpected);
    s.add(x, wire::Op::write, id, expected + 1);
    return x.commit().error;
  };
  CHECK(swap(1, 1) == Error::ok);
  CHECK(swap(1, 1) == Error::verify_failed);
  CHECK(swap(99, 1) == Error::verify_failed);
  CHECK(s.b("SELECT count(*), sum(n) FROM t") == "20 21 ");
}

TEST_CASE("a first read sees commits of epochs that its client has not heard of, and its snapshot lasts") {
  ShorterPaths s;
  for (int i = 0; i < 10; i++) REQUIRE(s.b.cluster->snapshot().ok());
  REQUIRE(s.b("DELETE FROM t WHERE id = 1").empty());
  client::Snapshot snapshot = s.a.cluster->snapshot_on_demand();
  CHECK(*snapshot.count(s.table) == 19);
  REQUIRE(s.b("DELETE FROM t WHERE id > 5").empty());
  s.run.world.run_for(3 * limits::kHoldLasts);
  CHECK(*snapshot.count(s.table) == 19);
}

TEST_CASE("a first aggregate counts each row once if only one node group refuses its epoch") {
  TwoApplications s;
  REQUIRE(s.a("CREATE TABLE t (id INT PRIMARY KEY)").empty());
  for (int id = 1; id <= 40; id++) REQUIRE(s.a(fmt::format("INSERT INTO t VALUES ({})", id)).empty());
  const client::Table table = *s.a.cluster->table("t");
  for (std::uint64_t removed = 1; removed <= 8; removed++) {
    for (int i = 0; i < 10; i++) REQUIRE(s.b.cluster->snapshot().ok());
    REQUIRE(s.b(fmt::format("DELETE FROM t WHERE id = {}", removed)).empty());
    client::Snapshot snapshot = s.a.cluster->snapshot_on_demand();
    const auto all = client::aggregate(snapshot, table, {.aggregates = {{client::Function::count_rows}}});
    REQUIRE(all.ok());
    CHECK(all->count(0, 0) == 40 - removed);
  }
}

TEST_CASE("a branch that a client opens too late for its abort frees its locks") {
  ShorterPaths s("TransactionInactiveTimeout=200\n");
  REQUIRE(s.a("CREATE TABLE u (id INT PRIMARY KEY, n INT)").empty());
  const client::Table other = *s.a.cluster->table("u");
  client::Transaction x = s.with_all_rows_locked();
  s.run.world.run_for(kSecond);
  REQUIRE(!x.add(wire::Op::insert, other, s.key(1), image_of(other, {1, 1})));
  CHECK(x.execute().error == Error::no_such_txn);
  CHECK(s.b("INSERT INTO u VALUES (1, 2); SELECT n FROM u") == "2 ");
}

TEST_CASE("a direct request whose link ends is repeated if its node has stopped, and replayed otherwise") {
  const bool stops = GENERATE(true, false);
  TwoApplications s;
  REQUIRE(s.a("CREATE TABLE t (id INT PRIMARY KEY)").empty());
  const client::Table table = *s.a.cluster->table("t");
  const client::Routing routing(s.a.cluster->catalog());
  std::map<NodeId, std::int64_t> id_at;
  store::KeyBuffer buffer;
  const auto key = [&](std::int64_t id) { return std::string(table.shape().key_of(image_of(table, {id}), buffer)); };
  for (std::int64_t id = 1; id <= 40; id++) {
    id_at[routing.row(table.id(), key_hash(key(id))).node] = id;
    REQUIRE(s.a(fmt::format("INSERT INTO t VALUES ({})", id)).empty());
  }
  client::Transaction x = s.a.cluster->begin({.lock_wait = 10 * kSecond});
  REQUIRE(!x.add(wire::Op::remove, table, key(id_at.at(1))));
  REQUIRE(!x.execute());

  sim::World& world = s.run.world;
  const sim::ProcessId node = s.run.cluster.data()[3];
  if (stops) {
    for (sim::ProcessId p = 0; p < s.a.process; p++) world.network().cut(p, s.a.process);  // it keeps its view
    world.network().cut(s.a.process, node);
    world.stop(node);
    REQUIRE(world.run_until([&] { return !world.running(node); }, 10 * kSecond));
  } else {
    world.network().cut(node, s.a.process);
  }
  world.after(20 * kMillisecond, [&] {
    world.network().break_links(s.a.process, node, 1);
    world.network().heal_all();
  });
  const std::uint64_t repeats = hits_of("txn.lost_direct_request_repeated");
  REQUIRE(!x.add(wire::Op::remove, table, key(id_at.at(4))));
  CHECK(x.execute().error == Error::ok);
  CHECK(hits_of("txn.lost_direct_request_repeated") == repeats + (stops ? 1 : 0));
  REQUIRE(!x.commit());
  CHECK(s.b("SELECT count(*) FROM t") == "38 ");
}

TEST_CASE("a last insert is not blamed for a row that its statement has replaced") {
  ShorterPaths s;
  REQUIRE(s.a("CREATE TABLE tree (id INT PRIMARY KEY, up INT REFERENCES tree (id) ON DELETE CASCADE);"
              "INSERT INTO tree VALUES (3, NULL)")
              .empty());
  FrontEnd front(*s.a.cluster, true);
  const RowStatement replace{.rows = {{3, 2}}, .on_conflict = handler::OnConflict::replace};
  CHECK(*front.run(*s.a.cluster->table("tree"), replace, true) == "row 1 no_parent_row");
}

}  // namespace
