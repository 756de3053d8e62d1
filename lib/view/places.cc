#include "view/places.h"

#include "base/text.h"
#include "meta/layout.h"

namespace ndb::view {

std::map<NodeId, Place> places_in(const ClusterStatus& status) {
  std::vector<meta::Layout::Server> servers;
  for (const NodeStatus& n : status.nodes) {
    if (n.type != "api") servers.push_back({n.id, lowered(n.host), n.zone});
  }
  const meta::Layout layout(std::move(servers));
  std::map<std::string, NodeId> hosts;
  std::map<std::uint32_t, NodeId> domains;
  std::map<NodeId, Place> places;
  for (const meta::Layout::Server& server : layout.servers()) {
    Place& place = places[server.id];
    const bool is_alone = server.host.empty() || meta::is_loopback_host(server.host);
    place.host = is_alone ? server.id : hosts.try_emplace(server.host, server.id).first->second;
    place.zone = server.domain == 0 ? place.host : domains.try_emplace(server.domain, server.id).first->second;
  }
  return places;
}

}  // namespace ndb::view
