// A restore lets the data nodes index its rows afterwards. Whatever happens meanwhile, an index gives all rows.
#include "base/text.h"
#include "blocking_client.h"
#include "client/inspection.h"

namespace ndb::simtest {
namespace {

// One node group, a program that fills table `t`, and one that reads it.
struct PostponedLoad : TwoApplications {
  static constexpr int kBatchRows = 500;

  explicit PostponedLoad(const sim::ClusterSettings& settings = {.workers = 2, .redo_file_kib = 4096})
      : TwoApplications(settings) {
    REQUIRE(a("CREATE TABLE t (id INT PRIMARY KEY, n INT, word VARCHAR(200), INDEX (n), INDEX (word))").empty());
    table = a.cluster->table("t")->id();
    REQUIRE(!client::postpone_indexes(*a.cluster, table));
    while (rows < 4 * kBatchRows) REQUIRE(add_rows());
    REQUIRE(replicas_without_indexes() > 0);
  }

  bool add_rows() {
    a(
        fmt::format("WITH RECURSIVE s(i) AS (SELECT {} UNION ALL SELECT i + 1 FROM s WHERE i < {}) "
                    "INSERT INTO t SELECT i, i * 7919 % 1000, printf('%d%.190c', i * 7919 % 10007, 'w') FROM s",
                    rows + 1, rows + kBatchRows));
    if (!a.failure) rows += kBatchRows;
    return !a.failure;
  }

  std::size_t replicas_without_indexes() const {
    std::size_t count = 0;
    const std::size_t fragments = run.cluster.newest()->table(table)->distribution.groups.size();
    for (NodeId id = 1; id <= static_cast<NodeId>(run.cluster.data_nodes()); id++) {
      node::Node* node = run.cluster.data_node(id);
      for (std::size_t w = 0; node != nullptr && w < node->workers(); w++) {
        for (FragmentId f = 0; f < static_cast<FragmentId>(fragments); f++) {
          const txn::Replica* r = node->worker(w).replica({table, f});
          if (r != nullptr && !r->rows.ordered().complete()) count++;
        }
      }
    }
    return count;
  }

  void check_indexes() {
    const std::string all = fmt::format("{} {} ", rows, std::int64_t{rows} * (rows + 1) / 2);
    CHECK(b("SELECT count(*), sum(id) FROM t WHERE n >= 0") == all);
    CHECK(b("SELECT count(*), sum(id) FROM t WHERE word >= '0'") == all);
  }
  void check_replicas() {
    REQUIRE(run.cluster.await_health(kRecoveryLimit));
    REQUIRE(run.world.run_until([&] { return replicas_without_indexes() == 0; }, kRecoveryLimit));
    CHECK(run.cluster.check_rows("t") == static_cast<std::uint64_t>(rows));
    CHECK(run.world.failure() == "");
  }

  TableId table = 0;
  int rows = 0;
};

}  // namespace

TEST_CASE("postponed indexes: the loader waits for those of all replicas") {
  PostponedLoad s;
  REQUIRE(!client::build_postponed_indexes(*s.a.cluster, s.table));
  CHECK(s.replicas_without_indexes() == 0);
  s.check_indexes();
  s.check_replicas();
}

TEST_CASE("postponed indexes: a reader gets all rows so far") {
  const auto [query, answer] = GENERATE(table<std::string, std::string>({
      {"SELECT count(*) FROM t WHERE n BETWEEN 10 AND 19", "20 "},
      {"SELECT id FROM t WHERE n IN (0, -1, -2) ORDER BY id", "1000 2000 "},
      {"SELECT n FROM t ORDER BY n DESC LIMIT 3", "999 999 998 "},
      {"SELECT count(*) FROM t x JOIN t y ON y.n = x.id WHERE x.id IN (1, 2, 3)", "6 "},
      {"BEGIN; SELECT id FROM t WHERE n = 0 ORDER BY id FOR UPDATE; COMMIT", "1000 2000 "},
      {"UPDATE t SET n = 5000 WHERE n < 3; SELECT count(*) FROM t WHERE n + 0 = 5000", "6 "},
  }));
  CAPTURE(query);
  PostponedLoad s;
  CHECK(s.b(query) == answer);
  REQUIRE(s.add_rows());
  s.check_indexes();
  s.check_replicas();
}

TEST_CASE("postponed indexes: a snapshot keeps its rows") {
  PostponedLoad s;
  REQUIRE(s.b("BEGIN; SELECT count(*) FROM t") == "2000 ");
  REQUIRE(s.add_rows());
  REQUIRE(s.a("DELETE FROM t WHERE id = 1000").empty());
  CHECK(s.b("SELECT id FROM t WHERE n = 0 ORDER BY id; COMMIT") == "1000 2000 ");
}

TEST_CASE("postponed indexes: the nodes build them when the loader has died") {
  PostponedLoad s;
  s.run.world.kill(s.a.process, false);
  s.check_replicas();
  s.check_indexes();
}

TEST_CASE("postponed indexes: a node fails and returns during the load") {
  const std::size_t victim = GENERATE(0u, 1u);
  const bool reads_meanwhile = GENERATE(false, true);
  CAPTURE(victim, reads_meanwhile);
  PostponedLoad s;
  s.run.world.kill(s.run.cluster.data()[victim], true);
  if (reads_meanwhile) s.check_indexes();
  REQUIRE(s.add_rows());
  s.run.world.start(s.run.cluster.data()[victim]);
  REQUIRE(!client::postpone_indexes(*s.a.cluster, s.table));
  REQUIRE(s.add_rows());
  REQUIRE(!client::build_postponed_indexes(*s.a.cluster, s.table));
  s.check_indexes();
  s.check_replicas();
}

TEST_CASE("postponed indexes: a restarted cluster has them") {
  PostponedLoad s;
  for (const sim::ProcessId node : s.run.cluster.data()) s.run.world.kill(node, true);
  for (const sim::ProcessId node : s.run.cluster.data()) s.run.world.start(node);
  s.run.world.run_for(kSecond);
  REQUIRE(s.run.cluster.await_health(kRecoveryLimit));
  s.check_indexes();
  s.check_replicas();
}

TEST_CASE("postponed indexes: rows that fill the memory leave room for them") {
  constexpr int kMoreThanFit = 100'000;
  PostponedLoad s({.data_memory_mib = 4, .diskless = true});
  while (s.add_rows()) REQUIRE(s.rows < kMoreThanFit);
  REQUIRE(s.a.failure.error == Error::memory_full);
  REQUIRE(s.replicas_without_indexes() > 0);
  REQUIRE(!client::build_postponed_indexes(*s.a.cluster, s.table));
  CHECK(s.replicas_without_indexes() == 0);
  s.check_indexes();
  s.check_replicas();
}

TEST_CASE("postponed indexes: a cluster below feature level 13 keeps its trees") {
  TwoApplications s({.diskless = true, .first_level = 12});
  REQUIRE(s.a("CREATE TABLE t (id INT PRIMARY KEY, n INT, INDEX (n))").empty());
  CHECK(client::postpone_indexes(*s.a.cluster, s.a.cluster->table("t")->id()).error == Error::illegal_change);
}

}  // namespace ndb::simtest
