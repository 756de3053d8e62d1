// Joins, subqueries and IN lists against real nodes: SQLite's own answers, in few requests to few fragments.
#include "blocking_client.h"
#include "base/text.h"
#include "client/reads/index_range.h"
#include "client/reads/lookups.h"

using namespace ndb;
using namespace ndb::simtest;

namespace lookups {

std::string numbers(int n) {
  return "WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < " + std::to_string(n) + ") ";
}

// @ before a table's name stands for the cluster's table, or for its local twin.
std::string on(const std::string& prefix, std::string sql) {
  for (std::size_t at = 0; (at = sql.find('@', at)) != std::string::npos;) sql.replace(at, 1, prefix);
  return sql;
}

struct Shop : TwoApplications {
  using TwoApplications::TwoApplications;

  void add(const std::string& name, const std::string& columns, const std::string& rest, int rows,
           const std::string& values) {
    REQUIRE(a("CREATE TABLE " + name + " (" + columns + rest) == "");
    REQUIRE(a("CREATE TEMP TABLE local_" + name + " (" + columns + ")") == "");
    both(numbers(rows) + "INSERT INTO @" + name + " SELECT " + values + " FROM s");
  }
  void both(const std::string& statement) {
    REQUIRE(a(on("", statement)) == "");
    REQUIRE(a(on("local_", statement)) == "");
  }
  void fill(int customers) {
    const std::string n = std::to_string(customers);
    add("c", "id INT PRIMARY KEY, region INT, name VARCHAR(12)", ", UNIQUE (name))", customers,
        "i, nullif(i % 10, 9), 'name' || i");
    add("o", "id INT PRIMARY KEY, c INT, amount INT, buyer VARCHAR(12), story VARCHAR(40)", ", INDEX (c, amount))",
        3 * customers,
        "i, nullif(i * 7 % (" + n + " + 20), 5), i * 13 % 1009, 'name' || (i * 11 % " + n + "), 'is ' || i");
  }

  template <class Count>
  std::uint64_t total(Count count) {
    std::uint64_t sum = 0;
    for (NodeId id = 1; id <= static_cast<NodeId>(run.cluster.data_nodes()); id++) {
      const node::Node* node = run.cluster.data_node(id);
      for (std::size_t w = 0; node != nullptr && w < node->workers(); w++) sum += node->worker(w).counters().*count;
    }
    return sum;
  }
  std::uint64_t requests() { return total(&txn::WorkerCounters::scans) + a.cluster->counts().sent; }

  // Returns the requests that it has taken.
  std::uint64_t agree(const std::string& query) {
    INFO(query);
    const std::string expected = a(on("local_", query));
    REQUIRE(!a.failure);
    const std::uint64_t before = requests();
    CHECK(a(on("", query)) == expected);
    return requests() - before;
  }
};

TEST_CASE_METHOD(Shop, "joins, subqueries and lists look many keys up at once") {
  fill(2000);
  std::string list = "1.5, 'x', x'31', NULL, 7.0, '9', 1e30";
  for (int i = 1; i <= 150; i++) list += ", " + std::to_string(i * 13);
  const std::vector<std::string> batched = {
      "SELECT count(*), sum(amount) FROM @o o JOIN @c c ON o.c = c.id WHERE region = 7",
      "SELECT c.id, o.id, story FROM @c c LEFT JOIN @o o ON o.c = c.id AND amount < 500 WHERE region = 5 ORDER BY 1, 2",
      "SELECT count(*), sum(o.id) FROM @c c JOIN @o o ON o.c = c.id AND amount < c.id WHERE region = 3",
      "SELECT o.id, name FROM @o o LEFT JOIN @c c ON c.id = o.c WHERE amount < 40 ORDER BY 1",
      "SELECT o.id, region FROM @o o LEFT JOIN @c c ON c.name = o.buyer WHERE amount < 40 ORDER BY 1",
      ("SELECT count(*), sum(d.region), sum(p.amount) FROM @c c JOIN @o o ON o.c = c.id JOIN @c d ON d.name = o.buyer "
       "JOIN @o p ON p.id = d.id WHERE c.region = 2 AND c.id < 1000"),
      "SELECT id, (SELECT sum(amount) FROM @o o WHERE o.c = c.id) FROM @c c WHERE region = 1 ORDER BY 1",
      ("SELECT id, (SELECT amount FROM @o o WHERE o.c = c.id ORDER BY amount DESC LIMIT 1) FROM @c c WHERE region = 1 "
       "ORDER BY 1"),
      ("SELECT count(*) FROM @c c WHERE region = 4 AND NOT EXISTS (SELECT 1 FROM @o o WHERE o.c = c.id AND amount > "
       "700)"),
      "SELECT count(*), sum(amount) FROM @o WHERE c IN (SELECT id FROM @c WHERE region = 6)",
      "SELECT c, amount FROM @o WHERE c IN (" + list.substr(0, list.find(", 1e30")) + ") ORDER BY c DESC, amount DESC",
      "SELECT name FROM @c WHERE id IN (" + list + ") ORDER BY id",
      "SELECT id FROM @c WHERE name IN (SELECT buyer FROM @o WHERE amount < 30) ORDER BY 1",
      "SELECT count(*) FROM @c c JOIN @o o ON o.c = c.id AND amount IN (13, 26, 390, 1001) WHERE region = 7",
  };
  for (const std::string& query : batched) {
    INFO(query);
    CHECK(agree(query) < 70);  // each has 150 keys or more, in four fragments
  }
  agree("SELECT count(*), sum(amount) FROM @c c JOIN @o o ON o.c = c.id + 1 WHERE region = 7 AND c.id < 300");
  agree("SELECT count(*), count(c.id), count(o.id) FROM @c c FULL JOIN @o o ON o.c = c.id");

  INFO("the selective table comes first, though it has no index");
  std::uint64_t examined = total(&txn::WorkerCounters::scanned_rows);
  agree(batched[0]);
  examined = total(&txn::WorkerCounters::scanned_rows) - examined;
  CHECK(examined < 5000);  // of 8,000

  INFO("a snapshot");
  const std::string before = a(on("", batched[0]));
  REQUIRE(a("START TRANSACTION WITH CONSISTENT SNAPSHOT") == "");
  REQUIRE(b("UPDATE o SET c = c + 1, amount = 1 WHERE id < 500; DELETE FROM c WHERE id < 100") == "");
  for (const std::size_t i : {0u, 3u, 4u}) CHECK(agree(batched[i]) < 70);
  REQUIRE(a("COMMIT") == "");
  CHECK(a(on("", batched[0])) != before);
}

TEST_CASE_METHOD(Shop, "look-ups see own writes, lock what they read, and read keys with many rows in full") {
  fill(100);
  const std::string join = "SELECT count(*), sum(amount) FROM @c c CROSS JOIN @o o ON o.c = c.id WHERE region = 7";
  both(numbers(1500) + "INSERT INTO @o SELECT 1000 + i, 17, i, NULL, NULL FROM s");
  agree(join);
  both("DELETE FROM @o WHERE id > 1000");
  REQUIRE(a("BEGIN") == "");
  both("UPDATE @o SET c = 27 WHERE id IN (1, 2, 3); DELETE FROM @o WHERE c IN (37, 47)");
  agree(join);
  CHECK(b("SELECT id FROM o WHERE c = 57 FOR UPDATE NOWAIT").starts_with("error"));
  CHECK(!b("SELECT id FROM o WHERE c = 58 FOR UPDATE NOWAIT").starts_with("error"));
  REQUIRE(a("COMMIT") == "");
  agree(join);
}

TEST_CASE_METHOD(Shop, "a write locks the rows of a long list together, and no others") {
  fill(200);
  REQUIRE(a("BEGIN") == "");
  both("UPDATE @o SET amount = 0 WHERE id = 9; DELETE FROM @o WHERE id = 12");
  const std::uint64_t before = requests();
  both("UPDATE @o SET amount = amount + 1 WHERE id IN (" + numbers(400) + "SELECT 3 * i FROM s)");
  CHECK(requests() - before < 10);
  CHECK(b("SELECT id FROM o WHERE id = 600 FOR UPDATE NOWAIT").starts_with("error"));
  CHECK(b("SELECT id FROM o WHERE id = 599 FOR UPDATE NOWAIT") == "599 ");
  REQUIRE(a("COMMIT") == "");
  const std::uint64_t later = requests();
  both("DELETE FROM @o WHERE id IN (" + numbers(400) + "SELECT 5 * i FROM s)");
  CHECK(requests() - later < 10);
  agree("SELECT * FROM @o ORDER BY id");
}

TEST_CASE_METHOD(Shop, "a large UPDATE within a transaction takes few requests, and still fails alone") {
  fill(500);
  REQUIRE(a("BEGIN") == "");
  const std::uint64_t before = a.cluster->counts().sent;
  both("UPDATE @o SET amount = amount + 1");
  CHECK(a.cluster->counts().sent - before < 20);
  CHECK(a("UPDATE o SET amount = iif(id = 777, 1e10, 0)").starts_with("error"));
  CHECK(a("UPDATE o SET amount = 0, id = iif(id = 777, 778, id)").starts_with("error"));
  both("UPDATE @o SET story = name FROM @c c WHERE region = c.id % 2 AND @o.id < 50 AND c.id < 2");
  REQUIRE(a("SAVEPOINT p; DELETE FROM o WHERE amount < 500; ROLLBACK TO p") == "");
  both("DELETE FROM @o WHERE amount > 900 OR id = 4");
  agree("SELECT * FROM @o ORDER BY id");
  REQUIRE(a("COMMIT") == "");
  agree("SELECT * FROM @o ORDER BY id");
}

TEST_CASE_METHOD(Shop, "a range or a look-up within one distribution key asks one fragment") {
  struct Case {
    const char *type, *value;
  };
  int tables = 0;
  for (const auto [type, value] : std::vector<Case>{{"SMALLINT", "i % 20 - 10"},
                                                    {"INT UNSIGNED", "i % 20 * 1000"},
                                                    {"CHAR(6)", "'k' || (i % 20)"},
                                                    {"VARBINARY(6)", "CAST(char(0) || (i % 20) AS BLOB)"},
                                                    {"VARCHAR(9) COLLATE utf8mb4_general_ci", "'ж a€😀' || (i % 20)"},
                                                    {"DECIMAL(9,2)", "i % 20"}}) {
    INFO(type);
    const std::string name = "t" + std::to_string(tables++);
    REQUIRE(a("CREATE TABLE " + name + " (id INT, k " + type + ", word VARCHAR(5), PRIMARY KEY (id, k), " +
              "INDEX (word, k DESC, id)) PARTITION BY KEY (k)") == "");
    REQUIRE(a(numbers(60) + "INSERT INTO " + name + " SELECT i, " + value + ", 'w' FROM s") == "");
    const client::Table t = *a.cluster->table(name);
    const client::Lookups by_key(*a.cluster, t, {client::Access::ordered});
    Result<client::Scan> all = a.cluster->scan(t);
    std::vector<std::string> images;
    for (Bytes row; *all->next(&row);) images.emplace_back(row);
    for (const std::string& row : std::span(images).first(8)) {
      client::ScanOptions options;
      const std::vector<store::Value> values{store::Value::of_bytes("w"), t.shape().get(row, 1)};
      client::set_range(*t.orders()[0], values, client::IndexBound{store::Value::of_int(0)}, {},
                        &options.range.emplace());
      const std::uint64_t before = requests();
      Result<client::Scan> scan = a.cluster->scan_fragments(t, options);
      int rows = 0;
      for (Bytes found; *scan->next(&found);) rows++;
      CHECK(rows == 3);
      std::string key;
      REQUIRE(by_key.encode(values, &key));
      const auto found = by_key.find({&key, 1});
      CHECK(found->front().value_or("").find(row) != std::string::npos);
      CHECK(requests() - before == 2);
    }
  }
}

TEST_CASE("joins keep their answer while rows move and a node fails") {
  const auto workers = static_cast<std::uint8_t>(GENERATE(1, 2));
  Shop s({.spares = 2, .workers = workers, .worker_links = workers > 1, .diskless = true});
  s.fill(200);
  s.add("p", "c INT, n INT, PRIMARY KEY (c, n)", ", INDEX (c)) PARTITION BY KEY (c)", 600, "i % 200, i");
  const std::string join =
      "SELECT count(*), sum(amount), sum(n) FROM @c c CROSS JOIN @o o ON o.c = c.id CROSS JOIN @p p "
      "ON p.c = c.id WHERE region = 7";
  REQUIRE(s.run.ask("ndb create nodegroup", {{"nodes", "3 4"}}).ok());
  REQUIRE(s.run.ask("ndb start reorg", {{"all", "1"}, {"rate", "1000"}}).ok());
  int during = 0;
  for (; during < 2000 && s.run.cluster.newest()->jobs.rbegin()->second.active(); during++) s.agree(join);
  CHECK(during > 3);
  REQUIRE(s.run.cluster.newest()->jobs.rbegin()->second.state == meta::JobState::done);
  s.run.world.after(3 * kMillisecond, [&] { s.run.world.kill(s.run.cluster.data()[2], false); });
  for (int i = 0; i < 3; i++) s.agree(join);
}

TEST_CASE_METHOD(Shop, "a statement reads the columns that it names, wherever it names them") {
  std::string columns = "id INT PRIMARY KEY", values = "i";
  for (int c = 1; c < 70; c++) {
    columns += fmt::format(", v{} {}", c, c % 2 == 0 ? "BIGINT" : "VARCHAR(9)");
    values += fmt::format(", i * {} % 7", c);
  }
  add("wide", columns, ", INDEX (v2))", 12, values);
  add("narrow", "id INT PRIMARY KEY, v3 VARCHAR(9), v4 BIGINT, more VARCHAR(9)", ")", 9, "i, i, i * 2, 'm' || i");
  for (const char* query : {"SELECT v69, v1 FROM @wide ORDER BY v64, id", "SELECT count(v63) FROM @wide WHERE v5 > '2'",
                            "SELECT v8 FROM @wide WHERE v2 > 2 OR id = 7 ORDER BY v9, id",
                            "SELECT v3, more, v11 FROM @wide FULL JOIN @narrow USING (v3) ORDER BY 1, 2, 3",
                            "SELECT more FROM @wide NATURAL JOIN @narrow ORDER BY 1",
                            "SELECT sum(v10) OVER (PARTITION BY v13) FROM @wide ORDER BY id"})
    agree(query);
  both("UPDATE @narrow SET v4 = @narrow.v4 + v6 FROM @wide w WHERE w.id = @narrow.id AND v7 < '9'");
  both("UPDATE @narrow SET v3 = more WHERE v4 > 8; UPDATE @wide SET v66 = 1 WHERE v1 = '3'");
  both("DELETE FROM @wide WHERE v15 = '2'");
  agree("SELECT * FROM @narrow ORDER BY id");
  agree("SELECT * FROM @wide ORDER BY id");

  CHECK_THAT(a("EXPLAIN QUERY PLAN SELECT more FROM narrow WHERE v4 > 1"), Catch::Contains("#c"));
}

TEST_CASE("an equality in a global index asks the directory and the fragments of its rows") {
  Shop s({.groups = 4, .diskless = true});
  s.add("g", "id INT PRIMARY KEY, a INT, b INT", ", INDEX (a DESC, b) COMMENT 'NDB_INDEX=GLOBAL')", 900,
        "i, nullif(min(i / 3, 200), 1), nullif(i, 700)");
  REQUIRE(s.a(std::string("SET SESSION TRANSACTION ISOLATION LEVEL ") +
              GENERATE("READ UNCOMMITTED", "REPEATABLE READ")) == "");
  const auto requests = [&](const std::string& condition) {
    const std::string query = "SELECT * FROM @g WHERE " + condition + " ORDER BY a DESC, b";
    s.agree(query);  // it may fetch statistics
    const std::uint64_t before = s.total(&txn::WorkerCounters::scans);
    s.agree(query);
    return s.total(&txn::WorkerCounters::scans) - before;
  };
  CHECK(requests("a = 7") <= 4);
  CHECK(requests("a = 7 AND b > 21") <= 4);
  CHECK(requests("a = 200 AND b = 800") == 2);
  CHECK(requests("a = 999") == 1);
  CHECK(requests("a IN (7, 998, 999)") <= 6);
  for (const char* anywhere : {"a = 200", "a IS NULL", "a BETWEEN 7 AND 8"}) CHECK(requests(anywhere) >= 8);
  s.both("UPDATE @g SET a = 999 WHERE id IN (3, 21); UPDATE @g SET b = 5 WHERE id = 800; DELETE FROM @g WHERE id = 22");
  CHECK(requests("a = 999") <= 3);
  CHECK(requests("a = 7") == 2);
  CHECK(requests("a = 200 AND b = 800") == 1);
  CHECK(s.a("INSERT INTO g VALUES (23, 7, 23)") == "error 630");

  const client::Lookups many(*s.a.cluster, *s.a.cluster->table("g"), {client::Access::ordered});
  std::vector<std::string> keys(2);
  REQUIRE(many.encode({{store::Value::of_int(200), store::Value::null()}}, &keys[0]));
  REQUIRE(many.encode({{store::Value::of_int(200), store::Value::of_int(800)}}, &keys[1]));
  const std::uint64_t before = s.requests();
  const auto found = many.find(keys);
  CHECK(s.requests() - before == 2);
  CHECK(found->at(0) > "");
  CHECK(found->at(1) == "");
}

}  // namespace lookups
