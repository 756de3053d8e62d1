// What only a data node can know about its own health and that of its SQL servers. It tells the management servers
// again and again, so a new one learns it, too.
#pragma once
#include "wire/records.h"

namespace ndb::wire {

inline constexpr std::uint8_t kLevelWithNodeHealth = 13;
inline constexpr Time kStallMin = kSecond, kStallsRemembered = 600 * kSecond;

// A server that could not find the cluster after a restart.
struct Stranded {
  std::string server, reason;
  NDB_FIELDS(server, reason)
  friend auto operator<=>(const Stranded&, const Stranded&) = default;
};

struct NodeHealth {
  static constexpr Type kType = Type::node_health;
  std::uint64_t stalls = 0, longest_stall_ms = 0;  // that were too short for a verdict
  std::string stranded{};                          // why the node is; empty: it is not
  std::vector<Stranded> sql_servers{};
  NDB_FIELDS(stalls, longest_stall_ms, stranded, sql_servers)
  friend bool operator==(const NodeHealth&, const NodeHealth&) = default;
};

}  // namespace ndb::wire
