// Trouble that a cluster which serves does not show: nodes that keep failing, servers that a restart would strand, and
// tables behind a paused job. The findings and the metrics judge by the same functions.
#pragma once
#include "view/findings.h"

namespace ndb::view {

std::size_t recent_outages(const NodeStatus& node);  // those of the last day
bool is_unstable(const NodeStatus& node);            // it keeps crashing or stalling

std::vector<wire::Stranded> stranded_servers(const ClusterStatus& status);  // data nodes and SQL servers

struct BlockedTable {
  std::string table;
  std::uint64_t others = 0;  // tables that wait with it
  std::uint64_t paused_job = 0;
};
std::vector<BlockedTable> blocked_tables(const std::vector<Job>& jobs);

void add_health_findings(const ClusterStatus& status, const std::vector<Job>& jobs, std::vector<Finding>* found);

}  // namespace ndb::view
