// Keeps each part of a backup in the data nodes' own directories on two members of one node group
// (docs/internals/BACKUP.md). The bytes pass through this process unopened, so no passphrase is needed.
#pragma once
#include <functional>
#include <set>

#include "admin/backup_list.h"
#include "client/cluster.h"
#include "feed/part.h"
#include "meta/catalog.h"

namespace ndb::admin {

inline constexpr std::size_t kHoldersOfPart = 2;

// The nodes that should have a writer's parts: members in sync of one group, and none of `leaving`. Those that have
// them already are preferred.
std::vector<NodeId> choose_holders(const meta::Catalog& catalog, NodeId writer, const std::set<NodeId>& present,
                                   const std::set<NodeId>& leaving);

// Makes the missing copies, and reads all copies back.
// REQUIRES: the backup is complete, has no shared directory, and the feature level allows copies.
Failure copy_parts(client::Cluster& cluster, const BackupRow& backup);

// Before these nodes leave their group: copies their parts of the newest backup to nodes that stay. `is_allowed` is
// asked first whether they may leave. It fails if a running node has a part that cannot be copied.
Failure keep_newest_backup(Client& tool, const std::set<NodeId>& leaving, const std::function<bool()>& is_allowed);

}  // namespace ndb::admin
