// The workload `workers`: a table fills a third of DataMemory, which is more than the share of one of four workers.
// While clients keep rows in another table (keeper.h), nodes come back with other numbers of workers, node groups are
// made, and tables are reorganised.
// Laws: every node comes back, no row is lost or doubled, and a last reorganisation loads all workers alike.
#include <algorithm>
#include <numeric>

#include "ballast_loader.h"
#include "base/text.h"
#include "keeper.h"
#include "management.h"
#include "meta/worker_spread.h"
#include "steady_reader.h"

namespace ndb::simtest {
namespace {

constexpr std::uint32_t kFilledMemoryMib = 12;
constexpr std::uint64_t kBallastRows = 1000;

// Brings one node after the other to a number of workers, and now and then draws another.
class WorkerChanger {
 public:
  explicit WorkerChanger(ClusterRun& run) : run_(run), prng_(run.prng.next()), goal_(draw()) {}
  std::uint64_t changes() const { return changes_; }
  void begin() { later(); }
  void end() { stopped_ = true; }

 private:
  std::uint8_t draw() { return static_cast<std::uint8_t>(prng_.between(1, 4)); }
  void later() {
    run_.world.after(static_cast<Time>(prng_.between(20, 300)) * kMillisecond, [this] { change_one(); });
  }
  void change_one() {
    if (stopped_) return;
    if (prng_.chance(0.02)) goal_ = draw();
    const auto id = static_cast<NodeId>(prng_.between(1, run_.cluster.data_nodes()));
    if (run_.cluster.workers_of(id) != goal_ && run_.cluster.serves(id) && run_.cluster.change_workers(id, goal_)) {
      changes_++;
      run_.world.after(50 * kMillisecond, [this, p = run_.cluster.data()[id - 1U]] {
        if (run_.world.machine(p) == nullptr) run_.world.start(p);
      });
    }
    later();
  }

  ClusterRun& run_;
  Prng prng_;
  std::uint8_t goal_;
  std::uint64_t changes_ = 0;
  bool stopped_ = false;
};

sim::ClusterSettings filled_cluster(std::uint64_t seed) {
  Prng prng(seed ^ 0x66696c6c6564U);
  sim::ClusterSettings s = growing_cluster(seed);
  s.diskless = s.full_disks = false;
  s.spares = (s.replicas = std::max(s.replicas, 2U)) * static_cast<std::uint32_t>(prng.below(2));
  s.workers = prng.chance(0.6) ? 1 : s.workers;
  s.data_memory_mib = kFilledMemoryMib;
  s.redo_file_kib = 2048;
  s.epoch_ms = std::min(s.epoch_ms, 300U);  // a node gives up its files only when its peer's are complete
  return s;
}

bool load_ballast(ClusterRun& run, TestTable* table, BallastLoader* loader) {
  const text::Answer made = run.ask("ndb create table", {}, TestTable::definition("ballast"));
  if (!made.ok() || !table->find(*run.cluster.newest(), "ballast")) run.world.fail("no table for the ballast");
  if (run.world.failed()) return false;
  run.world.start(run.cluster.add_client(*loader, kClientLimit));
  if (!run.world.run_until([&] { return loader->done(); }, 4 * kRecoveryLimit))
    run.world.fail("the ballast does not fit");
  return !run.world.failed();
}

void spread_all(ClusterRun& run) {
  constexpr int kRequestsMax = 4;
  for (int n = 0; n < kRequestsMax && !run.world.failed(); n++) {
    const text::Answer answer = run.ask("ndb start reorg", {{"all", "1"}});
    if (answer.ok() && answer.value("changed") != "1") return;
    if (!answer.ok()) run.world.remark("the last reorganisation is refused: " + answer.value("result"));
    if (!run.world.run_until([&] { return run.cluster.newest()->next_job_to_run() == nullptr; }, 4 * kRecoveryLimit))
      run.world.fail("the last reorganisation does not end");
    run.world.run_for(3 * kSecond);  // the nodes report the memory that is free again
  }
  run.world.fail("the tables never lie as asked");
}

// The groups have equal memory, so each holds as many buckets. So do the workers that all its members have.
void check_even(ClusterRun& run, const std::string& name) {
  const auto c = run.cluster.newest();
  for (const auto& [id, group] : c->groups) {
    const auto workers = static_cast<std::uint8_t>(fragments_on(*c, group, meta::Balance::ra_by_ldm));
    const std::uint32_t fullest = worker_load(*c, c->table(name)->distribution, id, workers).fullest;
    if (c->groups.size() * workers * fullest > limits::kBuckets + limits::kBuckets / 16)
      run.world.fail(fmt::format("one of {} workers in group {} has {} buckets of {}", workers, id, fullest, name));
  }
}

}  // namespace

Verdict run_workers(std::uint64_t seed) {
  ClusterRun run(seed, filled_cluster(seed));
  Rows rows(run);
  TestTable ballast;
  std::vector<std::uint64_t> ids(kBallastRows);
  std::iota(ids.begin(), ids.end(), 1);
  BallastLoader loader(ballast, ids);
  Management management(run, seed % 3 == 0 ? Management::Kind::drain : Management::Kind::move, {"t", "t", "ballast"});
  WorkerChanger changer(run);
  SteadyReader reader(rows, seed);
  std::vector<std::unique_ptr<Keeper>> keepers;
  if (run.begin() && load_ballast(run, &ballast, &loader)) {
    rows.detours = true;
    rows.durable = true;  // beside other faults, a node that gives up its files can take its group down
    for (std::uint64_t i = 0; i < 2; i++) {
      keepers.push_back(std::make_unique<Keeper>(rows, run.prng.next(), 1 + i * 1000, run.prng.between(5, 400), 2,
                                                 20 * kMillisecond));
      run.world.start(run.cluster.add_client(*keepers.back(), kClientLimit));
    }
    run.world.start(run.cluster.add_client(reader, kClientLimit));
    changer.begin();
    run.world.run_for(static_cast<Time>(run.prng.below(5000)) * kMillisecond);
    management.begin();
    run.faults(draw_length(run.prng),
               run.prng.chance(0.3) ? run.cluster.ruthless_options() : run.cluster.nemesis_options());
    management.end();
    changer.end();
    run.calm([&] {
      return !management.busy() && reader.is_idle() && run.cluster.newest()->next_job_to_run() == nullptr &&
             std::ranges::all_of(keepers, [](const auto& k) { return k->is_idle(); });
    });
    spread_all(run);
    check_rows(run, rows);
    if (!run.world.failed() && run.cluster.check_rows("ballast") != kBallastRows) run.world.fail("ballast is missing");
    for (const char* name : {"t", "ballast"}) {
      if (!run.world.failed()) check_even(run, name);
    }
  }
  return run.verdict(fmt::format("{} changes of workers, {} acknowledged, {} refused, {} jobs", changer.changes(),
                                 rows.acked, rows.refused, run.cluster.newest()->next_job - 1));
}

}  // namespace ndb::simtest
