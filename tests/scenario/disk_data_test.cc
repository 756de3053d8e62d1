// Disk Data tables when data files are damaged, lost or full, and when a node has missed changes.
#include "base/text.h"
#include "blocking_client.h"
#include "sim/alteration.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

constexpr std::uint64_t kDiskRows = 1000, kDiskRowBytes = 200;

// One group of two nodes. The data of each row of table `t` follows from its id and its value.
struct DiskTable {
  static constexpr const char* kData = "CAST(printf('%0200d', CAST(id * 7 + value AS INTEGER)) AS BLOB)";
  ClusterRun run;
  Application sql;
  std::string log;

  static sim::ClusterSettings settings(std::uint32_t replicas) {
    sim::ClusterSettings s{.replicas = replicas, .lock_wait_ms = 3000, .epoch_ms = 100};
    s.disk_tables = true;
    s.value_log.shrunk_by = 64;
    return s;
  }
  static ClusterRun& begun(ClusterRun& run) {
    REQUIRE(run.begin());
    return run;
  }
  explicit DiskTable(std::uint32_t replicas = 2) : run(1, settings(replicas)), sql(begun(run)) {
    run.world.on_log = [this](sim::ProcessId, env::Severity, const std::string& text) { log += text + "\n"; };
    for (std::uint64_t id = 1; id <= kDiskRows; id += 100) REQUIRE(insert(id, 100).empty());
    run.world.run_for(kSecond);
  }
  std::string insert(std::uint64_t first, std::uint64_t rows) {
    return sql(
        fmt::format("INSERT INTO t WITH RECURSIVE n(id, value) AS (SELECT {}, 0 UNION ALL SELECT id + 1, 0 FROM n "
                    "LIMIT {}) SELECT id, value, {} FROM n",
                    first, rows, kData));
  }
  std::string change(const std::string& where) {
    return sql(
        "UPDATE t SET value = value + 1, data = CAST(printf('%0200d', CAST(id * 7 + value + 1 AS INTEGER)) AS BLOB) "
        "WHERE " +
        where);
  }
  // Until both nodes have a checkpoint with remnants.
  void churn() {
    for (int round = 0; round < 4; round++) {
      for (int part = 0; part < 10; part++) REQUIRE(change(fmt::format("id % 10 = {}", part)).empty());
    }
    run.world.run_for(kSecond);
  }
  void check_rows(std::uint64_t rows = kDiskRows) {
    CHECK(sql(fmt::format("SELECT count(*), sum(data = {}) FROM t", kData)) == fmt::format("{0} {0} ", rows));
    CHECK(run.world.failure().empty());
  }
  sim::MemoryDataFiles& files(NodeId id) { return run.cluster.data_files(id, 0); }
  wire::DiskReport report(NodeId id) { return run.cluster.data_node(id)->worker(0).disk_data().report(); }
  void kill(NodeId id) {
    run.world.kill(run.cluster.data()[id - 1u], true);
    run.world.run_for(3 * kSecond);
  }
  void start(NodeId id) {
    run.world.start(run.cluster.data()[id - 1u]);
    REQUIRE(run.cluster.await_health(kRecoveryLimit));
  }
  void redefine(const std::function<void(meta::Table&)>& change_it) {
    meta::Table t = *run.cluster.newest()->table("t");
    change_it(t);
    REQUIRE(run.ask("ndb redefine table", {}, definition_json(t)).ok());
    REQUIRE(run.world.run_until([this] { return run.cluster.newest()->table("t")->disk.pass == 0; }, kRecoveryLimit));
    run.world.run_for(kSecond);
  }
  void change_files(const std::string& change_name, std::vector<std::pair<std::string, std::string>> keys) {
    keys.insert(keys.end(), {{"change", change_name}, {"object", std::string(meta::kDefaultTablespace)}});
    const text::Answer answer = run.ask("ndb change disk objects", std::move(keys));
    INFO(answer.value("result"));
    REQUIRE(answer.ok());
    run.world.run_for(kSecond);
  }
};

}  // namespace

TEST_CASE("a node that has missed 1 % of a Disk Data table receives that much") {
  DiskTable d;
  d.churn();
  d.kill(2);
  REQUIRE(d.change("id % 100 = 0").empty());
  REQUIRE(d.sql("DELETE FROM t WHERE id = 7").empty());
  d.run.world.run_for(kSecond);
  const std::uint64_t misses = d.report(1).figures.cache_misses;
  d.start(2);
  CHECK(d.run.cluster.data_node(2)->worker(0).counters().fetched_rows == kDiskRows / 100);
  CHECK(d.report(1).figures.cache_misses - misses <= kDiskRows / 100);
  CHECK(d.report(2).figures.cache_misses == 0);
  d.kill(1);
  d.check_rows(kDiskRows - 1);
}

TEST_CASE("a scan of memory columns reads no data file") {
  DiskTable d(1);
  d.redefine([](meta::Table& t) { t.columns[1].storage = meta::Storage::memory; });
  const std::uint64_t misses = d.report(1).figures.cache_misses;
  CHECK(d.sql("SELECT count(*), max(id + value) FROM t WHERE value = 0") == "1000 1000 ");
  CHECK(d.report(1).figures.cache_misses == misses);
  CHECK(d.sql("SELECT length(data) FROM t WHERE id > 998") == "200 200 ");
  CHECK(d.report(1).figures.cache_misses - misses <= 2);
}

TEST_CASE("damaged rows are repaired from the other replica") {
  DiskTable d;
  Prng prng(1);
  d.files(1).damage(prng, 0.1);
  SECTION("when they are read") { d.check_rows(); }
  SECTION("by the scrub, before the other replica is lost") {
    d.run.world.run_for(15 * kSecond);
    CHECK_THAT(d.log, Catch::Contains("is damaged between offsets"));
    d.kill(2);
    d.check_rows();
  }
  CHECK(d.report(1).figures.repaired_rows > 0);
}

TEST_CASE("a row that is damaged on every replica fails alone, and can be replaced") {
  DiskTable d;
  Prng prng(1);
  for (const NodeId id : {NodeId{1}, NodeId{2}}) d.files(id).damage(prng, 0.1);
  std::vector<std::uint64_t> lost;
  for (std::uint64_t id = 1; id <= kDiskRows; id++) {
    const std::string answer = d.sql(fmt::format("SELECT data = {} FROM t WHERE id = {}", DiskTable::kData, id));
    if (answer != "1 ") lost.push_back(id);
    if (answer != "1 ") REQUIRE(answer == "error 9202");
  }
  CHECK(!lost.empty());
  CHECK(lost.size() < kDiskRows / 5);
  CHECK_THAT(d.log, Catch::Contains("a row of table 't' in 'data."));
  for (const std::uint64_t id : lost) {
    REQUIRE(d.sql(fmt::format("REPLACE INTO t SELECT id, value, {} FROM (SELECT {} AS id, 0 AS value)",
                              DiskTable::kData, id))
                .empty());
  }
  d.check_rows();
}

TEST_CASE("a node that has lost a data file fetches its rows again") {
  DiskTable d;
  d.churn();
  d.kill(2);
  d.files(2).lose_files();
  d.start(2);
  CHECK_THAT(d.log, Catch::Contains("is missing or too short"));
  d.kill(1);
  d.check_rows();
}

TEST_CASE("a full tablespace refuses growth, and nothing else") {
  DiskTable d;
  d.change_files("set growth", {{"max_bytes", std::to_string(meta::kDefaultGrowth)}});
  std::uint64_t rows = kDiskRows;
  while (rows < 10 * kDiskRows && d.insert(rows + 1, 50).empty()) rows += 50;
  REQUIRE(d.sql.failure.error == Error::tablespace_full);
  CHECK(rows * kDiskRowBytes > meta::kDefaultGrowth / 64 * 6 / 10);
  for (int part = 0; part < 40; part++) REQUIRE(d.change(fmt::format("id % 40 = {}", part)).empty());
  d.check_rows(rows);
  CHECK(d.report(1).figures.cleaned_segments > 0);
  SECTION("until rows are deleted") {
    REQUIRE(d.sql("DELETE FROM t WHERE id <= 100").empty());
    CHECK(d.insert(1, 100).empty());
    d.check_rows(rows);
  }
  SECTION("until a file is added, to which the rows of another can move") {
    const std::string first = d.run.cluster.newest()->disk.spaces()[0].files[0].name;
    d.change_files("add datafile", {{"file", "more"}, {"bytes", std::to_string(2 * meta::kDefaultGrowth)}});
    CHECK(d.insert(rows + 1, 50).empty());
    d.change_files("drop datafile", {{"file", first}});
    CHECK(d.run.world.run_until([&] { return d.files(1).list().size() + d.files(2).list().size() == 2; },
                                kRecoveryLimit));
    d.check_rows(rows + 50);
  }
}

TEST_CASE("a node catches up with a column that has moved to memory and got an index while it was down") {
  DiskTable d;
  d.churn();
  d.kill(2);
  d.redefine([](meta::Table& t) { t.on_disk = false; });
  d.redefine([](meta::Table& t) { t.ordered.push_back({"by_value", {{1}}}); });
  d.start(2);
  const auto indexed = [&] {
    const txn::Replica* r = d.run.cluster.data_node(2)->worker(0).replica({d.run.table.id(), 0});
    return r->rows.disk_bytes() == 0 && r->rows.ordered().complete();
  };
  CHECK(d.run.world.run_until(indexed, kRecoveryLimit));
  d.run.world.run_for(kSecond);
  CHECK(d.run.cluster.check_rows("t") == kDiskRows);
  d.kill(1);
  CHECK(d.sql("SELECT count(*) FROM t WHERE value = 4") == "1000 ");
  d.check_rows();
}
