// The workloads `move`, `drain` and `ddl`: rows come, change and go, each client in ids of its own, so that it knows
// what each row must be. Meanwhile
//   move      node groups are made, tables are spread over them, jobs are cancelled   (I8)
//   drain     as move, and tables are taken off a group again
//   backup    as drain, and backups are made, each of which must hold exactly the rows of one epoch        (I10)
//   second_cluster  as drain or ddl, and a client keeps a copy from the change feed (follower.h)         (I10)
//   ddl       several tables are made and dropped, node groups come and go, configurations change         (I2)
//             and the columns of one table change instantly (instant_changes.h)
// Law: every acknowledged row is there once, with its value, where the distribution says; nothing else is there. And
// a scan that takes its time gives each row that is there all the while exactly once (steady_reader.h).
#include <algorithm>

#include "backups.h"
#include "follower.h"
#include "instant_changes.h"
#include "keeper.h"
#include "long_locker.h"
#include "management.h"
#include "steady_reader.h"

namespace ndb::simtest {
namespace {

enum class Copy : std::uint8_t { none, backups, feed };

sim::ClusterSettings settings_for_rows(std::uint64_t seed, Copy copy, bool crowded) {
  sim::ClusterSettings settings = growing_cluster(seed);
  if (crowded) {  // rows that are more than the smallest redo ring holds: replicas are filled a piece at a time
    settings.diskless = false;
    settings.workers = 1;
    settings.redo_files = 3;
    settings.redo_file_kib = 64;
  }
  if (copy == Copy::feed) settings.diskless = false;
  if (copy == Copy::feed && !crowded) settings.redo_file_kib = 2048;
  settings.before_images = copy != Copy::none && seed % 3 == 0;
  return settings;
}

Verdict run_rows(std::uint64_t seed, Management::Kind kind, Copy copy = Copy::none) {
  const bool backs_up = copy == Copy::backups;
  const bool crowded = Prng(seed ^ 0x72696e67u).chance(kind == Management::Kind::drain ? 0.1 : 0.05);
  ClusterRun run(seed, settings_for_rows(seed, copy, crowded));
  Rows rows(run);
  rows.detours = true;
  if (crowded) rows.data_bytes = 1200;
  rows.noting = copy != Copy::none;
  Management management(run, kind);
  BackupOperator backups(run, backs_up ? run.prng.next() : 0);
  std::uint64_t complete = 0;
  std::vector<std::unique_ptr<Keeper>> keepers;
  SteadyReader reader(rows, seed);
  LongLocker locker(run, seed, SteadyReader::kFirst);
  Follower follower(rows, seed, crowded);
  InstantChanges instant(run, seed);
  const bool alters = kind == Management::Kind::ddl && copy == Copy::none;
  std::string followed;
  if (run.begin()) {
    std::uint64_t n = run.prng.between(1, 4);
    std::uint64_t ids = run.prng.between(5, 400);
    Time pause = static_cast<Time>(run.prng.between(2, 40)) * kMillisecond;
    // In half of the runs everything may be lost: then every change waits until it is durable.
    if (crowded) {
      n = 4;
      ids = 400;
      pause = 2 * kMillisecond;
    }
    rows.durable = !run.cluster.settings().diskless && run.prng.chance(0.5);
    for (std::uint64_t i = 0; i < n; i++) {
      keepers.push_back(
          std::make_unique<Keeper>(rows, run.prng.next(), 1 + i * 1000, ids, run.prng.between(1, 4), pause));
      run.world.start(run.cluster.add_client(*keepers.back(), kClientLimit));
    }
    run.world.start(run.cluster.add_client(reader, kClientLimit));
    if (seed % 5 == 1) run.world.start(run.cluster.add_client(locker, kClientLimit));
    if (copy == Copy::feed) run.world.start(run.cluster.add_client(follower, kClientLimit));
    if (alters) {
      run.world.start(run.cluster.add_client(instant, kClientLimit));
      instant.alter_now_and_then();
    }
    run.world.run_for(static_cast<Time>(run.prng.below(1000)) * kMillisecond);
    management.begin();
    if (backs_up) backups.begin();
    run.faults(draw_length(run.prng), rows.durable ? run.cluster.ruthless_options() : run.cluster.nemesis_options());
    management.end();
    backups.end();
    auto idle = [&] {
      return !management.busy() && !backups.busy() && !run.cluster.newest()->running_backup() && reader.is_idle() &&
             !run.cluster.newest()->next_job_to_run() && !instant.busy() &&
             std::all_of(keepers.begin(), keepers.end(), [](auto& k) { return k->is_idle(); });
    };
    run.calm(idle);
    check_rows(run, rows);
    if (backs_up) complete = check_backups(run, rows);
    if (copy == Copy::feed) followed = follower.check();
  }
  return run.verdict(
      std::to_string(rows.acked) + " acknowledged, " + std::to_string(rows.refused) + " refused, " +
      std::to_string(rows.unknown) + " unknown, " + std::to_string(rows.reads) + " read, " +
      std::to_string(reader.scans()) + " slow scans; " + std::to_string(management.accepted) + " orders accepted, " +
      std::to_string(management.refused) + " refused, " + std::to_string(run.cluster.newest()->groups.size()) +
      " groups" + followed + (alters ? instant.note() : "") +
      (backs_up ? "; " + std::to_string(complete) + " of " + std::to_string(backups.begun) + " backups complete" : ""));
}

}  // namespace

Verdict run_move(std::uint64_t seed) { return run_rows(seed, Management::Kind::move); }
Verdict run_ddl(std::uint64_t seed) { return run_rows(seed, Management::Kind::ddl); }
Verdict run_drain(std::uint64_t seed) { return run_rows(seed, Management::Kind::drain); }
Verdict run_backup(std::uint64_t seed) {
  return run_rows(seed, seed % 2 == 0 ? Management::Kind::drain : Management::Kind::move, Copy::backups);
}
Verdict run_second_cluster(std::uint64_t seed) {
  return run_rows(seed, seed % 4 == 0 ? Management::Kind::ddl : Management::Kind::drain, Copy::feed);
}

}  // namespace ndb::simtest
