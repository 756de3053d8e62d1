// One AUTO_INCREMENT counter for all clients, through failovers, reorganisations and losses of power.
#include "blocking_client.h"
#include "client/numbers.h"

using namespace ndb;
using namespace ndb::simtest;

namespace counter {

using store::Value;

struct Numbered {
  explicit Numbered(std::uint64_t seed = 1, const sim::ClusterSettings& settings = {})
      : run(seed, settings), a(TwoApplications::started(run)), b(run) {
    REQUIRE(a("CREATE TABLE t (id BIGINT AUTO_INCREMENT PRIMARY KEY, v INT)").empty());
    table = *a.cluster->table("t");
    REQUIRE(!b.cluster->wait_for(a.cluster->catalog()->version));
  }
  client::Numbers numbers(const Application& app) const { return {*app.cluster, table, 0}; }
  std::uint64_t take(const Application& app, std::uint64_t count = 1, std::uint64_t block = 1) const {
    const auto first = numbers(app).take({.count = count}, block);
    REQUIRE(first.error() == Error::ok);
    return *first;
  }

  // Any client takes or gives numbers. False: it has failed.
  bool step() {
    client::Numbers some = numbers(run.prng.chance(0.5) ? a : b);
    const std::uint64_t count = run.prng.between(1, run.prng.chance(0.1) ? 300 : 3);
    if (run.prng.chance(0.2)) {
      if (some.raise(next + count, INT64_MAX)) return false;
      next += count;
      return true;
    }
    const auto first = some.take({.count = count}, 1);
    if (!first) return false;
    REQUIRE(*first >= next);
    next = *first + count;
    return true;
  }

  ClusterRun run;
  Application a, b;
  client::Table table;
  std::uint64_t next = 1;
};

TEST_CASE_METHOD(Numbered, "a counter has no gaps, and soon takes one request and no disk for a draw") {
  for (std::uint64_t i = 0; i < 100; i++) REQUIRE(take(i % 2 == 0 ? a : b, 3) == 1 + 3 * i);
  REQUIRE(b("INSERT INTO t VALUES (310, 0); INSERT INTO t (v) VALUES (1); SELECT max(id) FROM t") == "311 ");
  CHECK(*numbers(a).peek(false) == 312);
  for (const sim::ProcessId p : run.cluster.data()) run.cluster.hang_disks(p, sim::Cluster::kAllDisks);
  const std::uint64_t sent = a.cluster->counts().sent;
  CHECK(take(a) == 312);
  CHECK(!numbers(a).raise(200, INT64_MAX));
  CHECK(a.cluster->counts().sent == sent + 1);
}

TEST_CASE_METHOD(Numbered, "a counter gives no number twice when the power fails right after a draw") {
  const std::uint64_t first = take(a, 500);
  for (const sim::ProcessId p : run.cluster.data()) run.world.kill(p, true);
  run.world.run_for(kSecond);
  for (const sim::ProcessId p : run.cluster.data()) run.world.start(p);
  CHECK(take(b) >= first + 500);
}

TEST_CASE_METHOD(Numbered, "upserts draw from the counter again if a number of their block is taken") {
  const bool ignores = GENERATE(false, true);
  REQUIRE(take(a, 1, 10) == 1);
  REQUIRE(b("INSERT INTO t VALUES (2, 0)").empty());
  CHECK(!a.cluster->run([&](client::Transaction& x) {
    const std::vector row{Value::null(), Value::of_int(1)};
    return (ignores ? x.insert_or_ignore(table, row) : x.insert_or_update(table, row, {{{1, row[1]}}})).failure();
  }));
  CHECK(b("SELECT * FROM t ORDER BY id") == "2 0 11 1 ");
}

TEST_CASE_METHOD(Numbered, "an update of a numbered column raises the counter") {
  REQUIRE(a("CREATE TABLE u (k INT PRIMARY KEY, n SERIAL); INSERT INTO u (k) VALUES (1)").empty());
  const client::Table u = *b.cluster->table("u");
  REQUIRE(!b.cluster->run([&](auto& x) { return x.update(u, {{Value::of_int(1)}}, {{{1, Value::of_int(9)}}}); }));
  CHECK(a("INSERT INTO u (k) VALUES (2); SELECT n FROM u WHERE k = 2") == "10 ");
}

TEST_CASE_METHOD(Numbered, "a counter refuses malformed calls, and does not wrap around") {
  const auto ask = [&](TableId id, const wire::CounterChange& change, std::size_t missing) {
    Writer body;
    body.u32(id);
    body.put(change);
    return a.cluster->call({1, 0, wire::Type::counter, std::string(body.view().substr(0, body.size() - missing))})
        .error();
  };
  CHECK(ask(table.side().id(), {.step = 0}, 0) == Error::bad_message);
  CHECK(ask(table.side().id(), {}, 1) == Error::bad_message);
  CHECK(ask(table.id(), {}, 0) == Error::bad_message);
  CHECK(ask(UINT32_MAX, {}, 0) == Error::stale_view);
  CHECK(*numbers(a).take({.count = UINT64_MAX / 2, .step = 7}, 1) == 7);
  CHECK(take(b) == UINT64_MAX);
}

void ascend_under_faults(std::uint64_t seed) {
  INFO("seed " << seed);
  const auto workers = static_cast<std::uint8_t>(1 + seed % 2);
  Numbered n(seed, {.spares = 2, .workers = workers, .worker_links = workers > 1});
  n.next = n.take(n.a) + 1;
  REQUIRE(n.run.ask("ndb create nodegroup", {{"nodes", "3 4"}}).ok());
  for (const char* group : {"0", "1"}) {  // the row moves away, and back
    REQUIRE(n.run.ask("ndb start reorg", {{"all", "1"}, {"drain", group}}).ok());
    const auto job = [&] { return n.run.cluster.newest()->jobs.rbegin()->second; };
    for (int i = 0; i < 5000 && job().active(); i++) REQUIRE(n.step());
    REQUIRE(job().state == meta::JobState::done);
  }
  n.run.faults(0, n.run.cluster.ruthless_options());
  for (const Time end = n.run.world.now() + 8 * kSecond; n.run.world.now() < end && !n.run.world.failed();) {
    n.step();
    n.run.world.run_for(10 * kMillisecond);
  }
  n.run.calm([] { return true; });
  REQUIRE(!n.run.world.failed());
  CHECK(n.take(n.a) >= n.next);
}

TEST_CASE("a counter ascends under faults") { ascend_under_faults(GENERATE(1u, 2u)); }
TEST_CASE("a counter ascends under many faults", "[long]") { ascend_under_faults(GENERATE(range(3u, 30u))); }

}  // namespace counter
