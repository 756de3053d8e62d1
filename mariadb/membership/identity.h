// Who this server is, and what the file `ndb_server` in its data directory remembers of its cluster.
#pragma once
#include "server.h"

#include "client/context.h"

namespace ndb::mariadb {

struct ClusterMemory {
  struct Address {
    std::string host;
    std::uint16_t port = 0;
    NDB_FIELDS(host, port)
  };
  std::uint64_t connectstring = 0;  // a hash
  std::uint64_t cluster = 0;
  std::uint16_t number = 0;
  std::vector<Address> data_nodes{};
  NDB_FIELDS(connectstring, cluster, number, data_nodes)
};

ClusterMemory recall_cluster();  // empty if the file is missing, damaged, or for another connect string
void remember_cluster(const meta::Catalog& catalog, std::uint16_t number);  // from one thread only

meta::SqlServer describe_server(const client::ClientOptions& options);

}  // namespace ndb::mariadb
