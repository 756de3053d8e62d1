// Adds a member to a node group or removes one, and follows the change to its end.
#pragma once
#include <functional>
#include <string>

#include "admin/client.h"
#include "admin/status.h"

namespace ndb::admin {

struct MemberChange {
  bool adds = false;
  GroupId group = 0;
  NodeId node = 0;
  bool force = false;             // without the checks of memory, disk and clients
  NodeId replaces = 0;            // an addition: the failed member for which the node steps in
  bool replaces_running = false;  // that member need not be down
};

// True: it has changed something, or would.
Result<bool> change_member(Client& tool, const MemberChange& change, const ChangeOptions& options);

// What the change still waits for; empty: it is complete. Fails when it has been undone.
Result<std::string> member_change_awaits(const ClusterStatus& s, const MemberChange& change);
// Until the change is complete or undone, or the deadline has passed. Returns the last status.
Result<ClusterStatus> await_member_change(Client& tool, const MemberChange& change, Time deadline,
                                          const std::function<void(const std::string&)>& show);

}  // namespace ndb::admin
