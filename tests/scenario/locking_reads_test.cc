// FOR UPDATE and FOR SHARE, with NOWAIT and SKIP LOCKED, against real nodes.
#include "blocking_client.h"
#include "client/reads/index_range.h"
#include "handler/scan.h"
#include "store/filter.h"

using namespace ndb;
using namespace ndb::simtest;

namespace locking_reads {
using client::Lock;
using client::Wait;
using store::Value;

struct Jobs : TwoApplications {
  explicit Jobs(const std::string& index = "") {
    REQUIRE(a("CREATE TABLE jobs (id INT PRIMARY KEY, state VARCHAR(9), u INT UNIQUE, cost DECIMAL(20,2)" + index +
              ")") == "");
    REQUIRE(a("INSERT INTO jobs VALUES (1, 'done', 11, 5), (2, 'new', 12, 4), (3, 'new', 13, 3), (4, 'new', 14, 2), "
              "(5, 'new', 15, 1)") == "");
  }
  std::string unlocked() { return c("SELECT id FROM jobs ORDER BY id FOR UPDATE SKIP LOCKED"); }
  Application c{run};
};

TEST_CASE("workers of a queue take a job each, and lock no other") {
  Jobs w(GENERATE("", ", INDEX (id)", ", INDEX (state, id)"));
  const std::string condition = GENERATE("state = 'new'", "state LIKE '%w'", "state IN ('new', 'x') OR id = 4");
  const std::string take =
      "BEGIN; SELECT id FROM jobs WHERE " + condition + " ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED";
  CHECK(w.a(take) == "2 ");
  CHECK(w.b(take) == "3 ");
  CHECK(w.unlocked() == "1 4 5 ");
  CHECK(w.a("UPDATE jobs SET state = 'done' WHERE id = 2; COMMIT;" + take) == "4 ");
  CHECK(w.b("ROLLBACK") == "");
  CHECK(w.unlocked() == "1 2 3 5 ");
}

TEST_CASE_METHOD(Jobs, "writes that find no row for a key hold up only its insert, also after a failover") {
  const std::string write = GENERATE("DELETE FROM jobs", "UPDATE jobs SET cost = 0");
  const std::string statement = "BEGIN; " + write + GENERATE(" WHERE id = 9", " WHERE u = 19", " WHERE id IN (8, 9)");
  REQUIRE(a(statement) == "");
  REQUIRE(b(statement) == "");
  if (GENERATE(false, true)) {
    for (const std::size_t node : {0uz, 2uz}) run.world.kill(run.cluster.data()[node], false);
    REQUIRE(a("SELECT state FROM jobs WHERE id = 1") == "done ");
    REQUIRE(b("SELECT state FROM jobs WHERE id = 2") == "new ");
  }
  const std::string insert = "INSERT INTO jobs VALUES (9, 'new', 19, 0)";
  for (Application* holder : {&a, &b}) {
    c(insert);
    CHECK(c.failure.error == Error::lock_wait_timeout);
    CHECK((*holder)("COMMIT") == "");
  }
  CHECK(c(insert) == "");
}

TEST_CASE_METHOD(Jobs, "a statement that writes takes few requests for its subquery's locks and for harmless updates") {
  REQUIRE(a("CREATE TABLE t (id INT PRIMARY KEY, u INT UNIQUE, n INT); CREATE TABLE s (id INT PRIMARY KEY, k INT, "
            "INDEX (k));"
            "WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < 600) INSERT INTO t SELECT i, i, "
            "0 FROM c;"
            "INSERT INTO s SELECT 2 * id, 3 * id FROM t") == "");
  const auto [statement, sums] = GENERATE(table<std::string, std::string>({
      {"UPDATE t SET n = (SELECT k FROM s WHERE s.id = t.id)", "600 135450 "},
      {"UPDATE t SET n = (SELECT count(*) FROM s WHERE k = t.id)", "600 200 "},
      {"BEGIN; UPDATE t SET n = id; COMMIT", "600 180300 "},
      {"DELETE FROM t WHERE NOT EXISTS (SELECT 1 FROM s WHERE k = t.u)", "200 0 "},
  }));
  const std::uint64_t sent = a.cluster->counts().sent;
  REQUIRE(a(statement) == "");
  CHECK(a.cluster->counts().sent - sent < 60);
  CHECK(b("SELECT count(*), sum(n) FROM t") == sums);
}

TEST_CASE_METHOD(Jobs, "without range locks, a query locks the rows of its result, whatever its order and its limit") {
  REQUIRE(a("SET TRANSACTION ISOLATION LEVEL READ UNCOMMITTED").empty());
  const auto [query, result, rest] = GENERATE(table<std::string, std::string, std::string>({
      {"SELECT id, -cost AS x FROM jobs j ORDER BY x DESC LIMIT 2", "5 -1.00 4 -2.00 ", "1 2 3 "},
      {"SELECT * FROM jobs WHERE cost > 2.5 ORDER BY 3 DESC LIMIT 1", "3 new 13 3.00 ", "1 2 4 5 "},
      {"SELECT id FROM jobs ORDER BY id LIMIT 1 OFFSET 1", "2 ", "3 4 5 "},
      {"SELECT id FROM jobs ORDER BY id LIMIT 2, 1", "3 ", "4 5 "},
      {"SELECT id FROM jobs WHERE id IN (2, 4) AND u <> 12", "4 ", "1 2 3 5 "},
      {"SELECT 7 FROM jobs WHERE u = 13", "7 ", "1 2 4 5 "},
      {"SELECT id FROM jobs LIMIT 0", "", "1 2 3 4 5 "},
      {"SELECT count(*) FROM jobs", "5 ", ""},
      {"SELECT max(id) FROM jobs WHERE state = 'new' LIMIT 1", "5 ", "1 "},
      {"SELECT y.id FROM jobs x JOIN jobs y ON y.id = x.id + 2 WHERE x.u = 11", "3 ", "2 4 5 "},
  }));
  INFO(query);
  CHECK(a("BEGIN; " + query + " FOR UPDATE") == result);
  CHECK(unlocked() == rest);
  CHECK(a("COMMIT") == "");
  CHECK(a(query + " FOR UPDATE") == result);
  CHECK(unlocked() == "1 2 3 4 5 ");
}

TEST_CASE_METHOD(Jobs, "shared locks admit readers, and NOWAIT fails only its statement") {
  CHECK(a("BEGIN; SELECT id FROM jobs WHERE id = 2 LOCK IN SHARE MODE; SELECT count(u) FROM jobs") == "2 5 ");
  CHECK(b("BEGIN; SELECT id FROM jobs WHERE u = 12 FOR SHARE NOWAIT; DELETE FROM jobs WHERE id = 5") == "2 ");
  for (const char* where : {"id = 2", "u = 12", "state = 'new'"}) {
    CHECK(b(std::string("SELECT id FROM jobs WHERE ") + where + " FOR UPDATE NOWAIT") == "error 9160");
    CHECK(b(std::string("SELECT max(id) FROM jobs WHERE ") + where + " FOR UPDATE NOWAIT") == "error 9160");
  }
  CHECK(b("SELECT count(*) FROM jobs WHERE u = 12 FOR UPDATE SKIP LOCKED") == "0 ");
  CHECK(b("INSERT INTO jobs VALUES (0, 'new', 0, 0); SELECT id FROM jobs ORDER BY id FOR UPDATE SKIP LOCKED") ==
        "0 1 3 4 ");
  CHECK(b("COMMIT; SELECT id FROM jobs WHERE id IN (0, 5)") == "0 ");
  CHECK(b("BEGIN; SELECT id FROM jobs WHERE id = 2 FOR UPDATE") == "error 9164");
  CHECK(b("SELECT * FROM (SELECT id FROM jobs FOR UPDATE)") == "error 702");
  CHECK(b("SELECT 'FOR UPDATE' -- FOR SHARE x") == "FOR UPDATE ");
}

TEST_CASE_METHOD(Jobs, "a query that has waited for a row judges it as it is then") {
  const std::string state = GENERATE("done", "new");
  struct Committer : sim::Actor {  // it runs while `a` waits
    Time act(Time now, client::ClientMachine& m) override {
      if (!m.catalog()) return now + kMillisecond;
      if (handle == client::kNoHandle) {
        m.add(handle = m.open(), wire::Op::replace, table, hash, key, image);
        m.send(handle, 0);
      } else if (now >= commit_at) {
        m.send(handle, wire::kCommit);
        commit_at = kNever;
      }
      return commit_at;
    }
    void answered(Time now, const client::RequestResult& r, client::ClientMachine&) override {
      if (r.state == wire::TxnState::open) commit_at = now + 200 * kMillisecond;
    }
    void lost() override {}
    TableId table = 0;
    std::uint64_t hash = 0;
    std::string key, image;
    client::Handle handle = client::kNoHandle;
    Time commit_at = kNever;
  } other;
  const client::Table t = *a.cluster->table("jobs");
  Writer image;
  REQUIRE(t.shape().encode({{Value::of_int(2), Value::of_bytes(state), Value::of_int(99), Value()}}, image) ==
          Error::ok);
  store::KeyBuffer buffer;
  other.table = t.id();
  other.image = image.view();
  other.key = t.shape().key_of(other.image, buffer);
  other.hash = t.shape().hash(other.key);
  run.world.start(run.cluster.add_client(other, kClientLimit));
  REQUIRE(run.world.run_until([&] { return other.commit_at != kNever; }, kStartLimit));
  CHECK(a("SELECT u FROM jobs WHERE state = 'new' ORDER BY id LIMIT 1 FOR UPDATE") == (state == "new" ? "99 " : "13 "));
}

TEST_CASE("a scan of the C++ API sees the transaction's writes in order, and locks what it returns") {
  Jobs w(", INDEX (u)");
  const client::Table t = *w.a.cluster->table("jobs");
  const auto id = [](std::int64_t i) { return std::vector{Value::of_int(i)}; };
  client::Transaction x = w.a.cluster->begin();
  handler::Scan scan(*w.a.cluster, x);
  client::ScanOptions options;
  options.filter = store::FilterWriter().compare(1, store::Compare::eq, Value::of_bytes("new")).view();
  client::set_range(*t.orders()[0], {}, {}, {}, &options.range.emplace());
  const auto ids = [&](handler::Locking locking, int most = 9) {
    REQUIRE(!scan.start(t, options, locking));
    std::string all;
    Bytes row;
    for (Result<bool> more = true; most-- > 0; all += std::to_string(t.shape().get(row, 0).i)) {
      if (!(more = scan.next(&row))) return all + "!";
      if (!*more) break;
    }
    return all;
  };
  CHECK(w.b("BEGIN; SELECT id FROM jobs WHERE id = 2 FOR SHARE") == "2 ");
  CHECK(ids({Lock::exclusive, Wait::skip}, 1) == "3");
  CHECK(w.unlocked() == "1 4 5 ");
  CHECK(ids({Lock::exclusive, Wait::refuse}) == "!");
  std::string image;
  CHECK(x.read(t, id(2), &image, Lock::exclusive, Wait::refuse).error() == Error::row_locked);
  CHECK(x.read_unique(t, 0, id(12), &image, Lock::exclusive, Wait::refuse).error() == Error::row_locked);
  CHECK(*x.read_unique(t, 0, id(12), &image, Lock::shared, Wait::skip));
  (void)x.update(t, id(5), {{{2, Value::of_int(1)}}});
  const client::Mark mark = *x.mark();
  (void)x.update(t, id(1), {{{1, Value::of_bytes("new")}}});
  (void)x.update(t, id(4), {{{1, Value::of_bytes("done")}}});
  (void)x.insert(t, {{Value::of_int(6), Value::of_bytes("new"), Value::of_int(14 + 2), Value()}});
  (void)x.remove(t, id(3));
  CHECK(ids({}) == "5126");
  options.range->descending = true;
  CHECK(ids({Lock::exclusive, Wait::skip, handler::kLockedTogether}) == "615");
  CHECK(!x.roll_back(mark));
  CHECK(ids({Lock::shared}) == "4325");
  CHECK(!x.commit());
}

}  // namespace locking_reads
