// `ndb-mgm enable` and `disable` leave the text of the configuration alone, so only the cluster knows which nodes are
// in reserve. Warnings about a running cluster follow that knowledge.
#pragma once
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "config/config.h"

namespace ndb::config {

using Reserve = std::optional<std::set<NodeId>>;  // the nodes in reserve; nothing: as the text says

std::string groupless_reserve_warning(NodeId id);
// Removes that warning for the nodes that `present` keeps in reserve, and that have been enabled since.
void drop_warnings_of_enabled(const Config& present, const Reserve& reserve, std::vector<Problem>& problems);

}  // namespace ndb::config
