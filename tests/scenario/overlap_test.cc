// Requests that are under way while their transaction goes on (client::Transaction::send_ahead).
#include "base/text.h"
#include "blocking_client.h"

using namespace ndb;
using namespace ndb::simtest;

namespace overlap {

constexpr int kRows = 4000;

struct LongTable : TwoApplications {
  client::Table t;

  LongTable() {
    REQUIRE(a("CREATE TABLE t (id INT PRIMARY KEY, n INT NOT NULL, amount DECIMAL(12, 2))").empty());
    REQUIRE(a(fmt::format("INSERT INTO t WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s LIMIT {}) "
                          "SELECT i, 0, i - 2000 FROM s",
                          kRows))
                .empty());
    t = *a.cluster->table("t");
  }
  Failure set(client::Transaction& x, int id, int n) const {
    return x.update(t, {{store::Value::of_int(id)}}, {{{1, store::Value::of_int(n)}}});
  }
  std::string sums() { return b("SELECT count(*), sum(n), sum(amount) FROM t"); }
};

TEST_CASE_METHOD(LongTable, "operations that are collected behind a request take effect after it") {
  client::Transaction x = a.cluster->begin();
  REQUIRE(!set(x, 1, 5));
  int results = 0;
  REQUIRE(!x.send_ahead([&](Error e, Bytes) { results += e == Error::ok ? 1 : 0; }));
  REQUIRE(!set(x, 1, 6));
  CHECK(x.collected() == 1);
  CHECK(results == 0);
  REQUIRE(!x.send_ahead());
  CHECK(results == 1);
  std::string image;
  REQUIRE(*x.read(t, {{store::Value::of_int(1)}}, &image));
  CHECK(t.shape().get(image, 1).i == 6);
  REQUIRE(!set(x, 2, 1));
  REQUIRE(!x.send_ahead());
  REQUIRE(!x.commit());
  CHECK(b("SELECT sum(n) FROM t") == "7 ");
}

TEST_CASE_METHOD(LongTable, "the failure of a request that was sent ahead comes from the next call") {
  client::Transaction x = a.cluster->begin();
  REQUIRE(!set(x, 1, 1));
  const bool marked = GENERATE(false, true);
  if (marked) REQUIRE((!x.execute() && x.mark()));
  REQUIRE(!set(x, 2, 10));
  REQUIRE(!set(x, -1, 10));
  REQUIRE(!x.send_ahead());
  REQUIRE(!set(x, 3, 100));
  CHECK((marked ? x.execute() : x.commit()).error == Error::no_such_row);
  CHECK(x.open() == marked);
  if (marked) CHECK(!x.commit());
  CHECK(b("SELECT sum(n) FROM t") == (marked ? "1 " : "0 "));
}

TEST_CASE_METHOD(LongTable, "a request that is under way is rolled back like any other") {
  client::Transaction x = a.cluster->begin();
  const client::Mark mark = *x.mark();
  REQUIRE(!set(x, 1, 1));
  REQUIRE(!x.send_ahead());
  REQUIRE(!set(x, 2, 1));
  if (GENERATE(false, true)) {
    x.abort();
  } else {
    REQUIRE(!x.roll_back(mark));
    REQUIRE(!x.commit());
  }
  CHECK(b("UPDATE t SET n = n + 2 WHERE id < 3; SELECT sum(n) FROM t") == "4 ");
}

TEST_CASE_METHOD(LongTable, "a large statement changes each row once, or none") {
  const bool alone = GENERATE(true, false);
  const std::string before = sums();
  REQUIRE((alone || a("BEGIN").empty()));
  CHECK(a("UPDATE t SET n = iif(id = 3999, 1e10, 1)").starts_with("error"));
  CHECK(a("SELECT count(*), sum(n), sum(amount) FROM t") == before);
  CHECK(a("UPDATE t SET n = n + 1, amount = amount + 999999999.25; SELECT changes()") == "4000 ");
  CHECK(a("UPDATE t SET n = n + 1, amount = amount - 999999999 WHERE n = 1; SELECT changes()") == "4000 ");
  CHECK(a("DELETE FROM t WHERE id > 1000; SELECT changes()") == "3000 ");
  REQUIRE((alone || a("COMMIT").empty()));
  CHECK(sums() == "1000 2000 -1499250.00 ");
}

TEST_CASE_METHOD(LongTable, "a large statement that meets a lock in a later batch leaves nothing behind") {
  REQUIRE(a("SET TRANSACTION ISOLATION LEVEL READ UNCOMMITTED").empty());  // which locks row by row
  const std::string before = sums();
  for (const int locked : {7, 1234, 3456}) {
    REQUIRE(b(fmt::format("BEGIN; UPDATE t SET n = 0 WHERE id = {}", locked)).empty());
    CHECK(a("BEGIN; UPDATE t SET n = 1").starts_with("error"));
    CHECK(a.failure.error == Error::lock_timeout);
    REQUIRE(b("UPDATE t SET n = 0; COMMIT").empty());
  }
  CHECK(sums() == before);
}

}  // namespace overlap
