// Why the engine would not accept a table (docs/LIMITS.md).
#pragma once
#include <map>
#include <string>
#include <vector>

#include "cluster_table.h"
#include "contents.h"

namespace ndb::sizing {

using ClusterTables = std::map<std::string, const ClusterTable*>;  // by SourceTable::quoted_name()

// A foreign key is compared with its parent only if that is among `all`.
std::vector<std::string> refusals_of(const ClusterTable& table, const Contents& contents, const ClusterTables& all);

}  // namespace ndb::sizing
