// Blocking access to the table ndb_apply_status (follow/status.h), for the tools beside the applier.
#pragma once
#include "admin/client.h"
#include "follow/status.h"

namespace ndb::replay {

Failure create_status(admin::Client& tool, client::Cluster& cluster);  // unless it exists
Result<follow::Status> read_status(client::Cluster& cluster);          // no rows if it does not exist
Failure save_status(client::Cluster& cluster, const follow::Status& status);

// After a restore of these tables. Its rows are no writes of applications, which could win a conflict here or in the
// source; and a restored local_epoch is one of another cluster. `source` is empty for all.
Failure note_restore(client::Cluster& cluster, const std::string& source, const std::vector<std::string>& tables);

}  // namespace ndb::replay
