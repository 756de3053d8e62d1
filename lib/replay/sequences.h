// A restore keeps the rows that came after the backup, so it must not hand out their numbers again.
#pragma once
#include "client/cluster.h"
#include "feed/backup_reader.h"

namespace ndb::restore {

// Whether the cluster's table `name` is a sequence that stands beyond the backup's table `id`.
Result<bool> has_sequence_advanced(feed::BackupReader& backup, TableId id, client::Cluster& cluster,
                                   const std::string& name);

}  // namespace ndb::restore
