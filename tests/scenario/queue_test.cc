// One job that moves more tables than go through the phases together, while things break.
#include <catch2/catch.hpp>

#include "sim/cluster_run.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

constexpr std::uint32_t kTables = 2 * limits::kLotTables + 6;

struct Many {
  ClusterRun run;

  explicit Many(std::uint64_t seed) : run(seed, settings()) {
    REQUIRE(run.begin());
    for (std::uint32_t i = 1; i < kTables; ++i) REQUIRE(run.create_table("t" + std::to_string(i)));
    REQUIRE(run.ask("ndb create nodegroup", {{"nodes", "3 4"}}).ok());
  }
  static sim::ClusterSettings settings() {
    sim::ClusterSettings s;
    s.management = 3;
    s.spares = 2;
    s.snapshot_entries = 64;
    return s;
  }
  const meta::Job& job() const { return job_ = run.cluster.newest()->jobs.rbegin()->second; }
  bool ended() const { return !job().active(); }
  std::uint32_t spread() const {
    const auto moving = meta::tables_to_move(*run.cluster.newest(), {}, {});
    return static_cast<std::uint32_t>(run.cluster.newest()->tables.size() - moving->size());
  }
  void finish() {
    run.calm([] { return true; });
    for (const char* name : {"t", "t1", "t40"}) run.cluster.check_rows(name);
    CHECK(run.world.failure() == "");
  }

 private:
  mutable meta::Job job_;
};

}  // namespace

TEST_CASE("a job of many tables takes less than 20 ms a table, and is asked for once") {
  Many m(1);
  const text::Answer r = m.run.ask("ndb start reorg", {{"all", "1"}});
  CHECK((r.ok() && r.value("changed") == "1" && r.value("tables") == std::to_string(kTables)));
  const text::Answer again = m.run.ask("ndb start reorg", {{"all", "1"}});
  CHECK((again.ok() && again.value("changed") == "0" && again.value("job") == r.value("job")));
  const Version before = m.run.cluster.newest()->version;
  const Time start = m.run.world.now();
  REQUIRE(m.run.world.run_until([&] { return m.ended(); }, 60 * kSecond));
  CHECK(m.run.world.now() - start < kTables * 20 * kMillisecond);
  CHECK(m.run.cluster.newest()->version - before < 60);  // entries, for three lots
  CHECK((m.job().state == meta::JobState::done && m.job().moved == kTables && m.spread() == kTables));
  CHECK(m.run.ask("ndb start reorg", {{"all", "1"}}).value("changed") == "0");
  m.finish();
}

TEST_CASE("a job of many tables that is to be resumed outlives leaders and nodes") {
  Many m(static_cast<std::uint64_t>(GENERATE(range(1, 6))));
  REQUIRE(m.run.ask("ndb start reorg", {{"all", "1"}, {"resume_on_failure", "1"}}).ok());
  for (int i = 0; i < 3 && !m.ended(); ++i) {
    m.run.world.run_for(static_cast<Time>(m.run.prng.below(400)) * kMillisecond);
    for (std::uint32_t s = 0; s < 3; ++s) {
      if (m.run.cluster.server(s) == nullptr || !m.run.cluster.server(s)->leading()) continue;
      m.run.world.kill(m.run.cluster.management()[s], false);
      m.run.world.run_for(kSecond);
      m.run.world.start(m.run.cluster.management()[s]);
      break;
    }
  }
  REQUIRE(m.run.world.run_until([&] { return m.ended(); }, 60 * kSecond));
  CHECK((m.job().state == meta::JobState::done && m.spread() == kTables));
  m.finish();
}

TEST_CASE("a job of many tables outlives its leader") {
  Many m(7);
  REQUIRE(m.run.ask("ndb start reorg", {{"all", "1"}}).ok());
  REQUIRE(
      m.run.world.run_until([&] { return m.job().moved != 0 && m.job().phase == meta::Phase::copying; }, 20 * kSecond));
  for (std::uint32_t s = 0; s < 3; ++s) {
    if (!m.run.cluster.server(s)->leading()) continue;
    m.run.world.kill(m.run.cluster.management()[s], false);
    REQUIRE(m.run.world.run_until([&] { return m.ended(); }, 10 * kSecond));
    m.run.world.start(m.run.cluster.management()[s]);
    break;
  }
  CHECK((m.job().state == meta::JobState::done && m.job().moved > limits::kLotTables));
  CHECK(m.spread() == m.job().moved);
  m.finish();
}
