// An operator lists and ends transactions while they run.
#include "blocking_client.h"
#include "client/inspection.h"
#include "client/reads/snapshot.h"
#include "view/activity.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

constexpr std::uint64_t kRowsOfBatch = 4;

// Inserts batches of rows, in one request or two, and has its transactions or itself killed at any moment.
class Victim : public sim::Actor {
 public:
  explicit Victim(ClusterRun& run) : run_(run) {}

  Time act(Time now, client::ClientMachine& m) override {
    if (run_.quiet || !m.catalog() || m.catalog()->table(run_.table.id()) == nullptr) return now + kMillisecond;
    if (run_.cluster.op().open() == 0) order_kill(m.options().session);
    for (; open < 3; open++) {
      const std::uint64_t batch = outcomes.size();
      const client::Handle h = m.open(batch);
      outcomes.push_back(wire::TxnState::unknown);
      for (std::uint64_t row = 1; row <= kRowsOfBatch; row++)
        run_.table.put(m, h, wire::Op::insert, batch * kRowsOfBatch + row, batch);
      m.send(h, run_.prng.chance(0.5) ? wire::kCommit : 0);
    }
    return now + kMillisecond;
  }
  void answered(Time, const client::RequestResult& r, client::ClientMachine& m) override {
    last_number_ = r.id.number;
    if (r.state == wire::TxnState::open) return m.send(r.handle, wire::kCommit);
    outcomes[r.tag] = r.state;
    killed += r.error == Error::killed ? 1 : 0;
    m.release(r.handle);
    open--;
  }
  void lost() override { open = 0; }

  std::vector<wire::TxnState> outcomes;  // by batch
  int open = 0, killed = 0, spared = 0;

 private:
  void order_kill(std::uint64_t session) {
    const wire::PublicId id = run_.prng.chance(0.05)
                                  ? wire::id_of_client(session)
                                  : wire::id_of_transaction({session, last_number_ + 1 + run_.prng.below(8)});
    const auto count = [this](const text::Answer& a) {
      spared += (a.ok() ? a.value("committing") != "0" : a.value("result").ends_with("will complete")) ? 1 : 0;
    };
    run_.cluster.op().order({"ndb kill", {{"id", std::to_string(id)}}, {}, true, count, {}});
  }

  ClusterRun& run_;
  std::uint64_t last_number_ = 0;
};

void kill_during_commits(std::uint64_t seeds) {
  int killed = 0, spared = 0;
  // What a seed meets depends on the system's libraries, so further ones run until both outcomes are common.
  for (std::uint64_t seed = 1; seed <= (std::min(killed, spared) > 10 ? seeds : 4 * seeds); seed++) {
    INFO("seed " << seed);
    ClusterRun run(seed, {.groups = 2,
                          .workers = static_cast<std::uint8_t>(1 + seed % 2),
                          .worker_links = seed % 4 == 1,
                          .diskless = true});
    REQUIRE(run.begin());
    Victim victim(run);
    run.world.start(run.cluster.add_client(victim, kClientLimit));
    run.world.run_for(kSecond);
    run.faults(kSecond);
    run.calm([&] { return victim.open == 0 && run.cluster.op().open() == 0; });
    std::vector<std::uint64_t> rows(victim.outcomes.size());
    for (const auto& [id, image] : run.scan_all()) rows.at(run.table.value_of(image))++;
    for (std::size_t batch = 0; batch < rows.size(); batch++) {
      const wire::TxnState told = victim.outcomes[batch];
      const bool is_there = told == wire::TxnState::unknown ? rows[batch] != 0 : told == wire::TxnState::committed;
      REQUIRE(rows[batch] == (is_there ? kRowsOfBatch : 0));
    }
    run.cluster.check_rows("t");
    INFO(run.world.failure());
    REQUIRE_FALSE(run.world.failed());
    killed += victim.killed;
    spared += victim.spared;
  }
  CHECK(killed > 10);
  CHECK(spared > 10);
}

view::Activity activity_of(ClusterRun& run) {
  return *view::parse_activity(run.ask({"ndb activity", {}, {}, false, {}, {}}).bulk);
}

}  // namespace

TEST_CASE("kill: a transaction ends whole or commits whole, and its client learns which") { kill_during_commits(4); }
TEST_CASE("kill: the same with many seeds", "[long]") { kill_during_commits(100); }

TEST_CASE("kill: each snapshot has its own memory, and ends alone") {
  TwoApplications t;
  REQUIRE(t.a("CREATE TABLE t (k INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 0), (2, 0)").empty());
  const client::Table table = *t.a.cluster->table("t");
  auto older = t.a.cluster->snapshot();
  t.run.world.run_for(kSecond);
  REQUIRE(t.b("UPDATE t SET n = 1").empty());
  auto newer = t.a.cluster->snapshot();
  t.run.world.run_for(kSecond);
  const auto listed = activity_of(t.run).snapshots;
  REQUIRE(listed.size() == 2);
  CHECK(listed[0].bytes > 0);
  CHECK(listed[0].age_ms > listed[1].age_ms + 900);
  CHECK(listed[1].bytes == 0);
  CHECK(t.run.ask("ndb kill", {{"id", std::to_string(listed[0].id)}}).value("snapshots") == "1");
  t.run.world.run_for(2 * limits::kHoldRenewal);
  const auto left = activity_of(t.run).snapshots;
  REQUIRE(left.size() == 1);
  CHECK(left[0].bytes == 0);
  CHECK(older->count(table).error() == Error::snapshot_interrupted);
  CHECK(*newer->count(table) == 2);
}

// The world fails when a step does more than limits::kStepWorkMax.
TEST_CASE("kill: 100,000 locks are listed and released in short steps") {
  constexpr std::uint64_t kLocks = 100'000;
  TwoApplications t({.replicas = 1, .diskless = true});
  REQUIRE(t.a("CREATE TABLE t (k BIGINT UNSIGNED PRIMARY KEY)").empty());
  const client::Table table = *t.a.cluster->table("t");
  client::Transaction x = t.a.cluster->begin();
  for (std::uint64_t k = 1; k <= kLocks; k++) {
    (void)x.insert(table, {{client::Value::of_uint(k)}});
    if (k % 5000 == 0) REQUIRE(x.execute().error == Error::ok);
  }
  std::set<std::uint32_t> rows;
  const auto locks = client::inspect_locks(*t.b.cluster);
  for (const auto& lock : locks->items) rows.insert(+lock.value.row);
  CHECK(locks->items.size() == kLocks);
  CHECK(rows.size() == kLocks);
  const view::Activity::Transaction listed = activity_of(t.run).transactions.at(0);
  CHECK(listed.locks == kLocks);
  CHECK(t.run.ask("ndb kill", {{"id", std::to_string(listed.id)}}).ok());
  CHECK(x.commit().error == Error::killed);
  t.run.world.run_for(kSecond);
  CHECK(client::inspect_locks(*t.b.cluster)->items.empty());
  CHECK(t.run.world.failure().empty());
}
