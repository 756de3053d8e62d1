// A table without a primary key gets new hidden keys when it is copied or reloaded. A restore into it would then store
// each row a second time.
#pragma once
#include "client/cluster.h"
#include "feed/backup_reader.h"

namespace ndb::restore {

// Fails if the cluster's table `name` has none of the keys of the backup's table `id`, but most of its rows.
Failure check_is_no_twin(feed::BackupReader& backup, TableId id, client::Cluster& cluster, const std::string& name);

}  // namespace ndb::restore
