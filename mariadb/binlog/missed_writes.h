// Without ndb_log_bin, a binary log has only the writes of its own server.
#pragma once
#include "server.h"

#include "client/cluster.h"

namespace ndb::mariadb {

// While one exists, changes of definitions count as this server's.
class OwnDefinitions {
 public:
  OwnDefinitions();
  ~OwnDefinitions();
  OwnDefinitions(const OwnDefinitions&) = delete;
  OwnDefinitions& operator=(const OwnDefinitions&) = delete;
};

// Reads the change feed until another client changes a table, and returns its name.
// `goes_on` is asked between the batches.
Result<std::string> find_missed_write(client::Cluster& cluster, const std::function<bool()>& goes_on);

}  // namespace ndb::mariadb
