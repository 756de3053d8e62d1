// What the workloads that alter tables have in common.
#pragma once
#include "cluster_run.h"
#include "text/table.h"

namespace ndb::simtest {

inline std::string definition_json(const meta::Table& t) {
  text::Json j;
  text::write_definition(j.object().member("name", t.name), t);
  return j.end_object().text();
}

// A pass over a small table lasts a few milliseconds, so faults would rarely meet one. This aims some at them.
inline void strike_passes(ClusterRun& run, View struck = 0) {
  if (run.quiet) return;
  const auto c = run.cluster.newest();
  bool alters = false;
  for (const auto& [id, job] : c->jobs) {
    alters = alters || job.alters();
    if (!job.alters() || !job.rows_pending || job.view <= struck || !run.nemesis) continue;
    struck = job.view;
    if (run.prng.chance(0.4))
      run.world.after(static_cast<Time>(run.prng.below(4000)) * kMicrosecond, [&run] { run.nemesis->strike_now(); });
  }
  run.world.after((alters ? 2 : 20) * kMillisecond, [&run, struck] { strike_passes(run, struck); });
}

// Adds a unique index on the value and the id to table "t", drops it again, and so on until it is quiet. No two rows
// can have the same entry, so such a job ends early only if it is cancelled.
class PassingIndex {
 public:
  static constexpr const char* kName = "passing";
  explicit PassingIndex(ClusterRun& run) : run_(run), prng_(run.prng.next()) { run.redefines_table = true; }
  bool busy() const { return busy_; }

  void next() {
    if (run_.quiet) return;
    run_.world.after(static_cast<Time>(prng_.between(20, 400)) * kMillisecond, [this] { next(); });
    const auto c = run_.cluster.newest();
    for (const auto& [id, job] : c->jobs) {
      if (job.kind == meta::JobKind::alter && job.error != Error::ok && job.error != Error::cancelled)
        run_.world.fail("a unique index cannot be built: " + job.detail);
    }
    if (c->table("t") == nullptr || std::exchange(busy_, true)) return;  // there is none while all members are down
    meta::Table t = *c->table("t");
    if (std::erase_if(t.unique, [](const meta::UniqueIndex& u) { return u.name == kName; }) == 0)
      t.unique.push_back({kName, {1, 0}});
    sim::Order order{"ndb redefine table", {}, definition_json(t), true, {}, {}};
    order.done = [this](const text::Answer&) { busy_ = false; };
    run_.cluster.op().order(std::move(order));
  }

 private:
  ClusterRun& run_;
  Prng prng_;
  bool busy_ = false;
};

}  // namespace ndb::simtest
