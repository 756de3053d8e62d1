// Who this server is, and what the file `ndb_server` in its data directory remembers of its cluster.
#pragma once
#include "server.h"

#include "client/context.h"
#include "servers/messages.h"

namespace ndb::mariadb {

struct ClusterMemory {
  std::uint64_t connectstring = 0;  // a hash
  std::uint64_t cluster = 0;
  std::uint16_t number = 0;
  std::vector<servers::Address> data_nodes{}, management{};
  NDB_FIELDS(connectstring, cluster, number, data_nodes, management)
};

ClusterMemory recall_cluster();  // empty if the file is missing, damaged, or for another connect string
void remember_cluster(const meta::Catalog& catalog, std::uint16_t number);  // from one thread only

// The management servers of the connected cluster, as its data nodes tell. The connect string may lack them.
void learn_management_servers(std::uint64_t cluster, const std::vector<servers::Address>& addresses);
std::vector<servers::Address> known_management_servers();
std::string reason_for_stranding();  // why the server could not find the cluster after a restart; empty: it could

meta::SqlServer describe_server(const client::ClientOptions& options);

}  // namespace ndb::mariadb
