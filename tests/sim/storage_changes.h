// Changes the storage of the workloads' tables while faults go on: columns move between memory and disk, and the
// default tablespace gains and loses data files.
#pragma once
#include "alteration.h"

namespace ndb::simtest {

inline sim::Order draw_file_change(const meta::Tablespace& space, Prng& prng) {
  sim::Order o{"ndb change disk objects", {{"object", space.name}}, {}, true, {}, {}};
  if (space.files.size() > 1 && prng.chance(0.7)) {
    o.keys.insert(o.keys.end(), {{"change", "drop datafile"}, {"file", space.files.front().name}});
  } else {
    o.keys.insert(o.keys.end(), {{"change", "add datafile"},
                                 {"file", "data_" + std::to_string(prng.below(1000))},
                                 {"bytes", std::to_string(space.open_bytes())}});
  }
  return o;
}

// `columns`: the workload does not redefine table "t" itself.
inline void change_storage(ClusterRun& run, std::uint64_t seed, bool columns) {
  if (run.quiet || run.world.failed()) return;
  Prng prng(seed);
  const auto c = run.cluster.newest();
  const meta::Table* t = c->table("t");
  const meta::Tablespace* space = c->disk.space(meta::kDefaultTablespace);
  if (t == nullptr || space == nullptr) return;
  sim::Order o = draw_file_change(*space, prng);
  if (columns && prng.chance(0.6)) {
    meta::Table next = *t;
    next.columns[prng.between(1, 2)].storage = prng.chance(0.4) ? meta::Storage::memory : meta::Storage::disk;
    o = {"ndb redefine table", {}, definition_json(next), true, {}, {}};
  }
  const Time pause = static_cast<Time>(prng.between(50, 1500)) * kMillisecond;
  o.done = [&run, pause, again = prng.next(), columns](const text::Answer&) {
    run.world.after(pause, [&run, again, columns] { change_storage(run, again, columns); });
  };
  run.cluster.op().order(std::move(o));
}

}  // namespace ndb::simtest
