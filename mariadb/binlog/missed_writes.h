// Without ndb_log_bin, a binary log has only the writes of its own server.
#pragma once
#include "server.h"

#include "client/cluster.h"

namespace ndb::mariadb {

// Reads the change feed until another client writes a row, and returns the name of its table.
// `goes_on` is asked between the batches.
Result<std::string> find_missed_write(client::Cluster& cluster, const std::function<bool()>& goes_on);

}  // namespace ndb::mariadb
