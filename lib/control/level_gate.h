// Takes a cluster from a feature level that no program serves any more to meta::kOldestServedLevel.
//
// A member replays the log of any level. While its catalog is below that one, the Plane shows it to nobody and runs no
// service of the leader, so no data node joins and no client gets in. The leader raises the level instead.
//
// It must not do that beneath the clients of a cluster that runs. Below that level, only servers of an earlier release
// can serve, so the gate looks for those. If it finds one, this process has to end:
//
//   * One that Peers has refused as too old is proof enough.
//   * One of the previous release may run at a level that this member has yet to read of. So a follower proposes an
//     entry without effect, and believes the level that the log has at that entry.
//   * A lone voter leads before anybody could call. So a leader gives the data nodes that are up some time for that.
#pragma once
#include <string>

#include "control/member.h"
#include "control/peers.h"
#include "env/machine.h"

namespace ndb::control {

// Before its first configuration, a catalog has no level of its own.
inline bool is_unserved(const meta::Catalog& c) {
  return c.generation != 0 && c.feature_level < meta::kOldestServedLevel;
}

class LevelGate {
 public:
  void on_change(const Peers::Change& change);
  void step(Time now, Member& member, const Peers& peers, env::Outbox& out);
  // Why this process must not take part in the cluster; empty: it may.
  const std::string& refusal() const { return refusal_; }

 private:
  bool level_is_current(Time now, Member& member);
  void raise(Time now, Member& member, const Peers& peers, env::Outbox& out);

  Time closed_since_ = kNever;
  NodeId refused_server_ = 0;  // since the last step
  meta::RequestId probe_, raise_;
  std::string refusal_;
};

}  // namespace ndb::control
