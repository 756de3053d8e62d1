// The zones and hosts of a cluster's servers.
#pragma once
#include <map>

#include "view/status.h"

namespace ndb::view {

// Named after the first server there. Servers on loopback share no host (meta/layout.h).
struct Place {
  NodeId zone = 0, host = 0;
};
std::map<NodeId, Place> places_in(const ClusterStatus& status);

}  // namespace ndb::view
