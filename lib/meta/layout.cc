#include "meta/layout.h"

#include <charconv>

#include "meta/listed.h"

namespace ndb::meta {
namespace {

constexpr std::size_t kPlacesForVotes = 3;  // of fewer, one has half of them

std::string place_of_host(const std::string& host) {
  return host.empty() || is_loopback_host(host) ? "" : fmt::format("host '{}'", host);
}

template <class Places>
std::size_t count_places(const Places& places) {
  return places.contains("") ? places.size() - 1 + places.at("").size() : places.size();
}

}  // namespace

bool is_loopback_host(std::string_view host) noexcept {
  return same_name(host, "localhost") || host == "::1" || host.substr(0, 4) == "127.";
}

std::uint32_t location_domain(const Catalog& catalog, NodeId node) {
  if (catalog.config() == nullptr) return 0;
  const auto configured = std::ranges::find(catalog.config()->nodes, node, &ConfigNode::id);
  if (configured == catalog.config()->nodes.end()) return 0;
  const auto value = configured->values.find("LocationDomainId");
  if (value == configured->values.end()) return 0;
  std::uint32_t domain = 0;
  std::from_chars(value->second.data(), value->second.data() + value->second.size(), domain);
  return domain;
}

std::string SinglePoint::sentence() const {
  const std::string reason = groups.empty() ? "the servers elsewhere have no majority in the metadata log"
                                            : fmt::format("it holds all replicas of node group{} {}",
                                                          groups.size() == 1 ? "" : "s", listed(groups));
  return fmt::format("the loss of {} would stop the cluster: {}", place, reason);
}

std::string SinglePoint::advice() const {
  const bool is_zone = place.starts_with("zone");
  if (groups.empty())
    return is_zone ? "run a management server in a third zone" : "run a management server on a third host";
  return is_zone ? "give each node group a member in another zone" : "give each node group a member on another host";
}

Layout::Layout(std::vector<Server> servers) : servers_(std::move(servers)) {
  std::ranges::sort(servers_, {}, &Server::id);
  std::map<std::string, std::uint32_t> domains;  // by host
  for (const Server& s : servers_) {
    if (s.domain != 0 && !place_of_host(s.host).empty()) domains.try_emplace(s.host, s.domain);
  }
  for (Server& s : servers_) {
    if (s.domain == 0 && domains.contains(s.host)) s.domain = domains.at(s.host);
  }
}

Layout Layout::of(const Catalog& catalog) {
  std::vector<Server> servers;
  for (const auto& [id, node] : catalog.nodes) {
    if (node.type == NodeType::api || node.disabled) continue;
    const bool is_needed =
        node.group != kNoGroup && (catalog.tables.empty() || holds_rows_that_count(catalog, node.group));
    servers.push_back({id, node.host, location_domain(catalog, id), is_needed ? node.group : kNoGroup});
  }
  return Layout(std::move(servers));
}

Layout::Places Layout::zones() const {
  Places places;
  for (const Server& s : servers_)
    places[s.domain != 0 ? fmt::format("zone {}", s.domain) : place_of_host(s.host)].push_back(s.id);
  return places;
}

Layout::Places Layout::hosts() const {
  Places places;
  for (const Server& s : servers_) places[place_of_host(s.host)].push_back(s.id);
  return places;
}

std::map<NodeId, NodeId> Layout::zones_of_votes() const {
  std::map<NodeId, NodeId> named;
  for (const auto& [place, nodes] : count_places(zones()) >= kPlacesForVotes ? zones() : hosts()) {
    for (const NodeId id : nodes) named[id] = place.empty() ? id : nodes.front();
  }
  return named;
}

void Layout::add_single_points(const Places& places, const std::set<NodeId>& voters,
                               std::vector<SinglePoint>* all) const {
  std::map<GroupId, std::vector<NodeId>> groups;
  for (const Server& s : servers_) {
    if (s.group != kNoGroup) groups[s.group].push_back(s.id);
  }
  for (const auto& [place, nodes] : places) {
    if (place.empty() || std::ranges::count(*all, nodes, &SinglePoint::nodes) != 0) continue;
    SinglePoint point{place, nodes};
    bool wastes_replicas = false;
    for (const auto& [id, members] : groups) {
      if (!std::ranges::includes(nodes, members)) continue;
      point.groups.push_back(id);
      wastes_replicas = wastes_replicas || members.size() > 1;
    }
    point.is_avoidable = wastes_replicas && point.groups.size() < groups.size();
    const auto votes =
        static_cast<std::size_t>(std::ranges::count_if(nodes, [&](NodeId id) { return voters.contains(id); }));
    const bool has_half = voters.empty() ? count_places(places) < kPlacesForVotes && 2 * nodes.size() >= servers_.size()
                                         : 2 * votes >= voters.size();
    if (has_half || !point.groups.empty()) all->push_back(std::move(point));
  }
}

std::vector<SinglePoint> Layout::single_points(const std::set<NodeId>& voters) const {
  std::vector<SinglePoint> all;
  add_single_points(zones(), voters, &all);
  add_single_points(hosts(), voters, &all);
  return all;
}

// Neighbours go to different groups.
Layout Layout::regrouped() const {
  std::vector<Server> servers = servers_;
  std::ranges::stable_sort(servers, {}, [](const Server& s) { return std::tie(s.domain, s.host); });
  std::map<GroupId, std::size_t> sizes;
  std::set<std::pair<std::size_t, GroupId>> seats;  // the first ones of all groups, the second ones, ..
  for (const Server& s : servers) {
    if (s.group != kNoGroup) seats.emplace(sizes[s.group]++, s.group);
  }
  for (Server& s : servers) {
    if (s.group != kNoGroup) s.group = seats.extract(seats.begin()).value().second;
  }
  return Layout(std::move(servers));
}

}  // namespace ndb::meta
