// Questions to all workers of the data nodes that serve (wire/inspection.h).
#pragma once
#include <functional>
#include <set>
#include <vector>

#include "client/cluster.h"
#include "wire/inspection.h"

namespace ndb::client {

template <class T>
struct Inspected {
  struct Item {
    NodeId node;
    WorkerId worker;
    T value;
  };
  std::vector<Item> items;
  std::set<NodeId> silent;      // serve according to the catalog, but have not answered
  std::set<NodeId> incomplete;  // have more than they list
};

// Each fails if no node answers.
Result<Inspected<wire::WorkerFigures>> inspect_figures(Cluster& cluster);
Result<Inspected<wire::ReplicaMemory>> inspect_memory(Cluster& cluster);
Result<Inspected<wire::ReplicaCounters>> inspect_counters(Cluster& cluster);
Result<Inspected<wire::FragmentSize>> inspect_sizes(Cluster& cluster);
Result<Inspected<wire::RowLock>> inspect_locks(Cluster& cluster);  // on the tables that this client may read

// Packs the rows and indexes of all tables into as few pages as possible, since tables share pages, and waits for the
// end. It needs the right to write each of `tables`. Locked rows stay where they are. An interruption ends only the
// wait.
Failure compact_memory(Cluster& cluster, std::span<const TableId> tables, const std::function<bool()>& interrupted);

// For a client that is filling an empty table: the data nodes keep no ordered indexes of it meanwhile, and sort the
// rows afterwards. They do so by themselves if the rows pause or somebody reads an index, who then waits for it.
Failure postpone_indexes(Cluster& cluster, TableId table);
Failure build_postponed_indexes(Cluster& cluster, TableId table);  // and waits for them

}  // namespace ndb::client
