// Why some node groups are fuller than others.
#pragma once
#include "admin/client.h"
#include "view/status.h"

namespace ndb::admin {

// Sets ClusterStatus::imbalances. It has the server plan only if the groups differ, and adds nothing if that fails.
void add_imbalances(Client& tool, view::ClusterStatus* status);

}  // namespace ndb::admin
