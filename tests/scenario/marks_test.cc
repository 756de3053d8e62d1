// Failing statements, savepoints and upserts, against real nodes.
#include "blocking_client.h"
#include "client/side_table.h"

using namespace ndb;
using namespace ndb::simtest;

namespace marks {
using client::Lock;
using store::Value;
std::vector<Value> ints(std::initializer_list<std::int64_t> all) {
  std::vector<Value> values;
  for (const std::int64_t i : all) values.push_back(Value::of_int(i));
  return values;
}

TEST_CASE_METHOD(TwoApplications, "a failed statement undoes only itself, whatever rule it breaks") {
  const std::string options = GENERATE("", " FULLY_REPLICATED=1");
  REQUIRE(a("CREATE TABLE p (id INT PRIMARY KEY, u INT UNIQUE, n INT NOT NULL CHECK (n < 100))" + options) == "");
  REQUIRE(a("CREATE TABLE c (id INT PRIMARY KEY, p INT REFERENCES p ON DELETE CASCADE)") == "");
  REQUIRE(a("CREATE TABLE g (id INT PRIMARY KEY, c INT REFERENCES c)") == "");
  REQUIRE(a("INSERT INTO p VALUES (1, 1, 1), (2, 2, 2); INSERT INTO c VALUES (1, 1), (2, 2)") == "");
  REQUIRE(a("BEGIN") == "");
  CHECK(a("INSERT INTO p VALUES (1, 9, 9)") == "error 630");  // the transaction's first request
  CHECK(a("INSERT INTO p VALUES (3, 3, 3); INSERT INTO g VALUES (1, 2); UPDATE p SET n = 5 WHERE id = 1") == "");
  CHECK(a("INSERT INTO p VALUES (4, 4, 4), (2, 5, 5)") == "error 630");
  CHECK(a("INSERT INTO p VALUES (4, 4, 4), (5, 2, 5)") == "error 893");
  CHECK(a.failure.text.ends_with("'u' of table 'p'"));
  CHECK(a("INSERT INTO p VALUES (4, 4, 4), (5, 5, NULL)") == "error 839");
  CHECK(a("UPDATE p SET n = n + 96, u = u + 10") == "error 9009");
  CHECK(a("INSERT INTO c VALUES (3, 3), (4, 4)") == "error 255");
  CHECK(a("DELETE FROM p") == "error 256");
  CHECK(a("INSERT OR REPLACE INTO p VALUES (6, 1, 100)") == "error 9009");  // after it has removed row 1
  CHECK(a("INSERT INTO p SELECT 7, 7, 7 UNION ALL SELECT 8, 8, abs(-9223372036854775807 - 1)") != "");
  CHECK(a("INSERT OR FAIL INTO p VALUES (4, 4, 4), (2, 5, 5)") == "error 630");
  CHECK(a("INSERT OR IGNORE INTO p VALUES (5, 4, 0), (5, 11, 5)") == "");
  const std::string all = "SELECT * FROM p ORDER BY id; SELECT * FROM c ORDER BY id; SELECT id FROM p WHERE u = 1";
  const std::string expected = "1 1 5 2 2 2 3 3 3 4 4 4 5 11 5 1 1 2 2 1 ";
  CHECK(a(all) == expected);
  CHECK(b("SELECT count(*) FROM p") == "2 ");
  CHECK(a("COMMIT") == "");
  CHECK(b(all) == expected);
  CHECK(run.cluster.check_rows("p$u") == 5);
  CHECK(!run.world.failed());
}

TEST_CASE_METHOD(TwoApplications, "savepoints nest, cost no message, and keep their locks") {
  REQUIRE(a("CREATE TABLE t (id INT PRIMARY KEY, n INT, INDEX (n)); CREATE TABLE u (id INT PRIMARY KEY)") == "");
  REQUIRE(a("INSERT INTO t VALUES (1, 1), (2, 2)") == "");
  const std::string all = "SELECT * FROM t WHERE n > 0 ORDER BY n; SELECT * FROM u";
  CHECK(a("BEGIN; SAVEPOINT x; UPDATE t SET n = 3 WHERE id = 1") == "");
  const std::uint64_t sent = a.cluster->counts().sent;
  CHECK(a("SAVEPOINT y; SAVEPOINT z; RELEASE z") == "");
  CHECK(a.cluster->counts().sent == sent);
  CHECK(a("DELETE FROM t; INSERT INTO u VALUES (7); INSERT INTO t VALUES (1, 8), (9, 9);" + all) == "1 8 9 9 7 ");
  CHECK(a("ROLLBACK TO y;" + all) == "2 2 1 3 ");
  CHECK(b("SELECT id FROM t WHERE id = 2 FOR SHARE NOWAIT") == "error 9160");
  CHECK(a("ROLLBACK TO z") == "error 9161");
  CHECK(a("INSERT INTO t VALUES (9, 4); ROLLBACK TO y; INSERT INTO t VALUES (9, 5); RELEASE x; COMMIT") == "");
  CHECK(b(all) == "2 2 1 3 9 5 ");
  CHECK(a("SAVEPOINT x; DELETE FROM t; ROLLBACK TO x; INSERT INTO u VALUES (1); RELEASE x") == "");
  CHECK(a("BEGIN; SAVEPOINT x; DELETE FROM t; ROLLBACK TO x; COMMIT") == "");
  CHECK(b(all) == "2 2 1 3 9 5 1 ");
}

TEST_CASE_METHOD(TwoApplications, "a transaction that has done nothing yet finds a new table") {
  const std::string opening = GENERATE("BEGIN", "START TRANSACTION", "SAVEPOINT x");
  REQUIRE(b(opening) == "");
  REQUIRE(a("CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)") == "");
  CHECK(b("DELETE FROM t; SELECT count(*) FROM t") == "0 ");
  CHECK(b(opening == "SAVEPOINT x" ? "ROLLBACK TO x; RELEASE x" : "ROLLBACK") == "");
  CHECK(!b.session->in_transaction());
  CHECK(a("SELECT * FROM t") == "1 ");
}

TEST_CASE_METHOD(TwoApplications,
                 "a lock timeout ends the whole transaction in spite of savepoints, and a failover does not") {
  REQUIRE(a("CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)") == "");
  for (Application* session : {&a, &b}) REQUIRE((*session)("SET TRANSACTION ISOLATION LEVEL READ UNCOMMITTED").empty());
  REQUIRE(b("BEGIN; DELETE FROM t") == "");
  CHECK(a("BEGIN; INSERT INTO t VALUES (2); SAVEPOINT x; DELETE FROM t WHERE id = 1") == "error 266");
  CHECK(!a.session->in_transaction());
  CHECK(b("ROLLBACK") == "");
  CHECK(a("BEGIN; INSERT INTO t VALUES (2), (3), (4), (5), (6), (7), (8), (9), (10), (11); SAVEPOINT x") == "");
  CHECK(a("DELETE FROM t WHERE id < 9; ROLLBACK TO x") == "");
  run.world.kill(run.cluster.data()[0], false);
  run.world.run_for(3 * kSecond);
  CHECK(a("DELETE FROM t WHERE id > 3; ROLLBACK TO x; COMMIT") == "");
  CHECK(b("SELECT count(*) FROM t") == "11 ");
}

TEST_CASE_METHOD(TwoApplications, "a rollback to a savepoint restores long values, and frees those that it drops") {
  REQUIRE(a("CREATE TABLE t (id INT PRIMARY KEY, v LONGBLOB); INSERT INTO t VALUES (1, zeroblob(70000))") == "");
  const std::string side = run.cluster.newest()->table(run.cluster.newest()->table("t")->side)->name;
  run.world.run_for(kSecond);
  const std::uint64_t parts = run.cluster.check_rows(side);
  CHECK(a("BEGIN; SAVEPOINT x; UPDATE t SET v = zeroblob(90000); SELECT length(v) FROM t") == "90000 ");
  CHECK(a("INSERT INTO t VALUES (2, zeroblob(50000)), (1, zeroblob(50000))") == "error 630");
  CHECK(a("ROLLBACK TO x; INSERT INTO t VALUES (3, x'00'); COMMIT") == "");
  CHECK(b("SELECT length(v) FROM t ORDER BY id") == "70000 1 ");
  run.world.run_for(kSecond);
  CHECK(run.cluster.check_rows(side) == parts);
}

TEST_CASE("a large transaction is undone in slices, and sends what is left in pieces") {
  TwoApplications w({.diskless = true, .slice_rows = 3});
  REQUIRE(w.a("CREATE TABLE t (id INT PRIMARY KEY, n INT, v VARBINARY(2000))") == "");
  const client::Table t = *w.a.cluster->table("t");
  client::Transaction x = w.a.cluster->begin();
  const auto write = [&](std::int64_t rows, std::int64_t n) {
    const std::string v(2000, 'v');
    for (std::int64_t i = 0; i < rows; i++)
      (void)x.write(t, {{Value::of_int(i), Value::of_int(n), Value::of_bytes(v)}});
    REQUIRE(!x.execute());
  };
  write(200, 1);
  const client::Mark mark = *x.mark();
  write(400, 2);
  CHECK(!x.roll_back(mark));
  write(50, 3);
  CHECK(!x.commit());
  CHECK(w.b("SELECT count(*), sum(n) FROM t") == "200 300 ");
  w.run.world.run_for(kSecond);
  CHECK(w.run.cluster.check_rows("t") == 200);
  CHECK(!w.run.world.failed());
}

TEST_CASE_METHOD(TwoApplications, "marks in the C++ API") {
  REQUIRE(a("CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 1)") == "");
  const client::Table t = *a.cluster->table("t");
  client::Transaction x = a.cluster->begin();
  (void)x.insert(t, ints({2, 2}));
  const std::uint64_t sent = a.cluster->counts().sent;
  const client::Mark first = *x.mark();
  (void)x.insert(t, ints({3, 3}));
  const client::Mark second = *x.mark();
  (void)x.insert(t, ints({4, 4}));
  SECTION("what was only collected is dropped, and the rest is one message") {
    CHECK(!x.roll_back(second));
    CHECK(!x.commit());
    CHECK(a.cluster->counts().sent == sent + 1);
    CHECK(b("SELECT sum(n) FROM t") == "6 ");
  }
  SECTION("a failure undoes what its call has sent since the last mark") {
    (void)x.insert(t, ints({1, 9}));
    CHECK(x.execute().error == Error::row_exists);
    CHECK(x.insert(t, ints({5, 1LL << 40})).error == Error::value_out_of_range);
    CHECK(!x.commit());
    CHECK(b("SELECT sum(n) FROM t") == "6 ");
  }
  SECTION("a rollback forgets later marks") {
    CHECK(!x.execute());
    CHECK(!x.roll_back(first));
    CHECK(x.roll_back(second).error == Error::no_such_mark);
    CHECK(!x.commit());
    CHECK(b("SELECT sum(n) FROM t") == "3 ");
  }
  SECTION("without a mark, the first failure ends the transaction") {
    CHECK(!x.execute());
    CHECK(!x.release(first));
    (void)x.insert(t, ints({1, 9}));
    CHECK(x.execute().error == Error::row_exists);
    CHECK(x.commit().error == Error::txn_aborted);
  }
  SECTION("so does a failure before the last mark") {
    (void)x.insert(t, ints({1, 9}));
    CHECK(x.mark());
    CHECK(x.execute().error == Error::row_exists);
    CHECK(!x.open());
  }
}

TEST_CASE_METHOD(TwoApplications, "upserts meet rows by their keys and by their unique values") {
  REQUIRE(a("CREATE TABLE t (id INT PRIMARY KEY, u INT UNIQUE, n INT); INSERT INTO t VALUES (1, 1, 0)") == "");
  const client::Table t = *a.cluster->table("t");
  const auto count_up = [&](Bytes old) {
    return std::vector<std::pair<std::uint16_t, Value>>{{2, Value::of_int(t.shape().get(old, 2).i + 1)}};
  };
  const auto said = [](const Result<bool>& r) { return !r ? r.failure().sentence() : *r ? "inserted" : "met"; };
  client::Transaction x = a.cluster->begin();
  CHECK(said(x.insert_or_ignore(t, ints({1, 5, 5}))) == "met");
  CHECK(said(x.insert_or_ignore(t, ints({5, 1, 5}))) == "met");
  CHECK(said(x.insert_or_ignore(t, ints({2, 5, 0}))) == "inserted");
  CHECK(said(x.insert_or_update(t, ints({1, 5, 5}), count_up)) == "met");
  CHECK(said(x.insert_or_update(t, ints({7, 1, 5}), count_up)) == "met");
  CHECK(t.shape().get(x.last_row(), 0).i == 1);
  CHECK(said(x.insert_or_update(t, ints({7, 5, 5}), {{{2, Value::of_int(9)}}})) == "met");
  CHECK(said(x.insert_or_update(t, ints({5, 7, 5}), count_up)) == "inserted");
  CHECK(!x.commit());
  CHECK(b("SELECT * FROM t ORDER BY id") == "1 1 2 2 5 9 5 7 5 ");
  x = a.cluster->begin();
  CHECK(x.insert_or_update(t, ints({1, 0, 0}), {{{1, Value::of_int(5)}}}).error() == Error::unique_violation);
  CHECK(!x.open());
}

}  // namespace marks
