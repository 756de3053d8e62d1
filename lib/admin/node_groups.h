// Creates and drops node groups. A request that is already satisfied is no failure: its answer says that nothing was
// changed. Works with our own management server and with NDB's, which makes one group at a time and compares no
// versions.
#pragma once
#include <string>
#include <vector>

#include "admin/client.h"

namespace ndb::admin {

struct GroupChange {
  bool changed = false;           // with --dry-run: would be
  std::vector<GroupId> groups;    // those that were made or dissolved
  std::vector<GroupId> as_asked;  // those that were there before, with exactly these members
  std::uint64_t version = 0;      // 0: a server of NDB's does not say
  std::string request;            // id of the change; empty when there was none
};

// One group for each list of members, all of them in one change. They get the lowest free ids from `lowest_id` on.
Result<GroupChange> create_groups(Client& tool, std::vector<std::vector<NodeId>> wanted, const ChangeOptions& options,
                                  GroupId lowest_id = 0);
Result<GroupChange> drop_group(Client& tool, GroupId group, const ChangeOptions& options);

}  // namespace ndb::admin
