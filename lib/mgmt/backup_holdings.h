// What follows from the files of one backup that the data nodes see. Pure.
#pragma once
#include <map>
#include <optional>
#include <vector>

#include "meta/backup.h"

namespace ndb::mgmt {

struct Holding {
  std::optional<std::map<NodeId, std::uint64_t>> bytes;  // of the parts of each writer; nothing: not known
  bool is_awaited = false;                               // its first answer should come soon
  bool serves = false;                                   // it runs, and stays a member of a node group
  GroupId group = kNoGroup;
};
using Holdings = std::map<NodeId, Holding>;

// For the nodes' own directories: the writers whose parts no node has.
std::vector<NodeId> lost_writers(const meta::Backup& backup, const Holdings& holdings);
// For a shared directory: the writers whose parts are not seen by the node that sees most.
std::vector<NodeId> unseen_writers(const meta::Backup& backup, const Holdings& holdings);
// The writers whose parts another node serves as well.
std::vector<NodeId> copied_writers(const meta::Backup& backup, const Holdings& holdings);
// The nodes that have the only copy of a part, although a running member of their group could have another.
std::vector<NodeId> sole_holders(const meta::Backup& backup, const Holdings& holdings);

}  // namespace ndb::mgmt
