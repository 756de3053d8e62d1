// Beside the leader: ends seals (meta::Seal), and those steps of alterations (docs/internals/TABLES.md) that only wait.
// Either is complete when all data nodes know of it, and everything that was decided until then is visible and durable.
// The first steps of an alteration need not be durable. It also undoes abandoned work (meta::Hold).
#pragma once
#include <map>

#include "control/drains.h"
#include "control/durable_barrier.h"
#include "control/leader.h"
#include "control/member.h"

namespace ndb::control {

class Alterations {
 public:
  void step(Time now, Member& member, const Leader& leader, Drains& drains);
  void note_idle_clock(Epoch durable);  // after step(); it spares each new barrier one epoch
  Epoch durable_wanted() const { return durable_wanted_; }

 private:
  struct Step {
    DurableBarrier barrier;
    meta::RequestId asked{};
    Time held_since = kNever;  // of a seal that waits for a backup
  };
  // Whether the step that began in this view is complete. `transactions`: those that are older have to end, too.
  bool complete(Step& s, View view, const meta::Catalog& c, const Leader& leader);
  void undo_abandoned(Time now, Member& member, Drains& drains);
  static bool waits_for_backup(Time now, Step& s, TableId table, const meta::Catalog& c);
  static void propose(Time now, Member& member, Step& s, meta::CommandBody next);

  std::map<std::uint64_t, Step> steps_;  // by job
  std::map<View, Step> seals_;           // the tables of a database that is dropped share their view
  meta::RequestId undoing_{};
  Epoch durable_wanted_ = 0;
};

}  // namespace ndb::control
