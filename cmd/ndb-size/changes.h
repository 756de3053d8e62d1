// What has another meaning after a table has moved, and what a dump of it would lose.
#pragma once
#include <string>
#include <vector>

#include "cluster_table.h"
#include "connector/session.h"
#include "contents.h"

namespace ndb::sizing {

std::vector<std::string> changes_of(connector::Session& session, const ClusterTable& table, const Contents& contents);

}  // namespace ndb::sizing
