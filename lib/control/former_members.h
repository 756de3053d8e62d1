// Beside the leader: makes durable what a node has logged for the node group that it has just left. Commands that place
// rows wait for that. Otherwise the node could found a group whose tenure (meta/history.h) includes those epochs, and a
// feed would read the former group's changes twice (I10).
#pragma once
#include <set>

#include "control/durable_barrier.h"

namespace ndb::control {

class FormerMembers {
 public:
  void step(const Member& member, const Leader& leader);
  bool holds_placements() const { return barrier_ && epochs_can_end_; }
  Epoch durable_wanted() const { return barrier_ ? barrier_->durable_wanted() : 0; }  // 0 = none

 private:
  void follow_view(const meta::Catalog& c);

  View view_ = 0;
  std::set<NodeId> nodes_;
  bool epochs_can_end_ = false;  // otherwise the cluster is down, and its restart undoes the open ones
  std::optional<DurableBarrier> barrier_;
};

}  // namespace ndb::control
