// Beside the leader: gives up the copies of fully replicated tables on a node group that is lost and holds nothing
// else. Writers of these tables, and durable epochs, wait until then. The other groups must first serve for
// limits::kTargetPatience: if the whole cluster is going down, the copies stay, and come back from their disks.
#pragma once
#include "control/leader.h"
#include "control/member.h"

namespace ndb::control {

class LostCopies {
 public:
  void step(Time now, Member& member, const Leader& leader, env::Outbox& out);

 private:
  Time since_ = kNever;  // such a group is lost, and the others serve
  meta::RequestId asked_;
};

}  // namespace ndb::control
