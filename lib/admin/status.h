// The state of a cluster as a tool sees it: from `ndb status`, or from a stock management server's `get status`,
// which knows less (no versions, no rows, no memory).
#pragma once
#include <map>
#include <string>

#include "admin/client.h"
#include "config/config.h"
#include "view/status.h"

namespace ndb::admin {

using view::ClusterStatus;
using view::NodeStatus;
using view::parse_status;

Result<ClusterStatus> read_status(Client& tool, Time patience = 0);
// With live answers of the data nodes: present rows, clients, and values that they keep. Takes longer.
Result<ClusterStatus> read_fresh_status(Client& tool);
ClusterStatus parse_stock_status(const std::map<std::string, std::string>& values);  // of `get status`
// A stock server knows the groups of started nodes only. The other nodes fill the vacancies: those that the
// configuration has in the group first, then those with the nearest ids.
void infer_stock_groups(ClusterStatus* status, const config::Config& config);

// Refuses with version_moved when the topology changed after `if_version` (0 = any): for orders, which the server
// does not compare itself.
Failure check_version(const ClusterStatus& status, std::uint64_t if_version);

// Data nodes that do not answer: the management server knows which, and whether others have their rows.
Failure explained(Client& tool, Failure f, std::string_view advice = "start them");

// Why a stock server did not drop a node group: it answers with a bare negative number.
Failure drop_in_words(const Failure& f, const std::string& group);

}  // namespace ndb::admin
