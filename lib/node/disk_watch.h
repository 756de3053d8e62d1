// Notices that commits do not become durable, because a disk of this node hangs, or the cluster cannot close an epoch.
// With T = TimeBetweenGlobalCheckpointsTimeout:
//
//   waited    for a worker's flush, or the metadata log's file        for an epoch that is being closed
//   T / 3     the node says so (wire::kDiskHangs)                     it asks the leader for that epoch again
//   T         wire::kDiskTimedOut: the leader gives it up if it can
//   T + 2 s   it refuses writes                                       it refuses writes
//
// The leader decides, because a node whose metadata log hangs learns nothing of its peers. Clients notice nothing if
// that succeeds within the two seconds. All of it ends when the awaited answer arrives.
#pragma once
#include <vector>

#include "control/stall.h"
#include "node/context.h"

namespace ndb::node {

class DiskWatch {
 public:
  explicit DiskWatch(const Context& context) : context_(context) {}

  void set_timeout(Time timeout) { timeout_ = timeout; }
  // With every heartbeat. `closing`: the last epoch that the leader began to close.
  void look(Epoch closing, bool leased);

  Time disk_stall() const { return disk_; }
  bool disk_is_late() const { return disk_ >= timeout_ / 3; }
  bool disk_timed_out() const { return disk_ >= timeout_; }
  bool epoch_is_late() const { return epoch_.lasted() >= timeout_ / 3; }
  bool refuses_writes() const { return refuses_; }

 private:
  const Context& context_;
  Time timeout_ = kNever;
  std::vector<control::Stall> flushes_;  // by worker
  Time disk_ = 0;                        // the longest wait for any disk of this node
  control::Stall epoch_;
  bool refuses_ = false;
};

}  // namespace ndb::node
