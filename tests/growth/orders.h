// Whether a cluster's busiest node has more to do for each transaction of its share when the cluster grows.
#pragma once
#include <cstdint>

namespace ndb::simtest {

struct NodeMessages {  // sent and received, divided by a data node's share of the transactions
  double busiest = 0, mean = 0;
  double transactions_per_second = 0;  // of each data node, in simulated time
};

// The requests of TPC-C's New-Order and Payment at READ COMMITTED, on tables that are partitioned by warehouse. Each
// data node brings one SQL server with eight terminals, and a hundred warehouses.
NodeMessages messages_of_orders(std::uint32_t nodes);

}  // namespace ndb::simtest
