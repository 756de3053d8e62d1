// What a plan says about the whole cluster: each node's memory before and after, and the keys that keep it uneven.
#pragma once
#include <string>
#include <vector>

#include "base/fields.h"
#include "base/ids.h"
#include "view/status.h"

namespace ndb::view {

struct NodeForecast {  // in bytes
  NodeId node = 0;
  GroupId group = 0;
  std::uint64_t memory_total = 0, memory_before = 0, memory_peak = 0, memory_after = 0;
  NDB_FIELDS(node, group, memory_total, memory_before, memory_peak, memory_after)

  std::uint64_t percent(std::uint64_t bytes) const;
};

struct LargeKey {
  std::string table;
  std::string key;    // "shop=3"; empty if it is not known, or the asker may not read the table
  GroupId group = 0;  // that holds it now
  std::uint64_t bytes = 0;
  std::string cure;  // a statement; empty for an index
  NDB_FIELDS(table, key, group, bytes, cure)

  std::string sentence() const;
  std::string advice() const;
};

// An index that gets an automatic directory, or loses it.
struct DirectoryForecast {
  std::string table, index;
  std::string change;                     // "add", "remove"
  std::uint64_t lookups = 0, writes = 0;  // that the nodes have counted lately
  std::uint64_t bytes = 0;                // of DataMemory, in one replica
  NDB_FIELDS(table, index, change, lookups, writes, bytes)
};

struct Forecast {
  std::vector<NodeForecast> nodes;
  std::vector<LargeKey> large_keys;
  std::vector<std::string> warnings;
  std::vector<DirectoryForecast> directories{};
  bool lacks_lookups = false;  // the tables could get directories, but no node has counted a look-up in them
  NDB_FIELDS(nodes, large_keys, warnings, directories, lacks_lookups)
};

// The groups whose DataMemory is more than five points fuller than that of another, which is not drained.
std::vector<GroupId> fuller_groups(const ClusterStatus& status);
std::string drained_groups(const ClusterStatus& status);  // "1,2"
// `forecast`: of a reorganisation of all tables that leaves the drained groups empty.
std::vector<ClusterStatus::Imbalance> imbalances_of(const ClusterStatus& status, const Forecast& forecast);

std::string forecast_svg(const std::vector<NodeForecast>& nodes);

}  // namespace ndb::view
