// Where the servers of a cluster run, and which single loss would stop it.
//
// A server's zone is its LocationDomainId, or that of another server on its host. Without either, the host is the
// zone. A loopback host is no zone: whoever runs a cluster on one computer accepts its loss.
#pragma once
#include <set>

#include "meta/catalog.h"

namespace ndb::meta {

bool is_loopback_host(std::string_view host) noexcept;               // localhost, 127.x, ::1
std::uint32_t location_domain(const Catalog& catalog, NodeId node);  // 0 = none

struct SinglePoint {
  std::string place;              // "zone 2", "host 'db1'"
  std::vector<NodeId> nodes{};    // that run there
  std::vector<GroupId> groups{};  // that lie within it; none = the metadata log needs its votes
  bool is_avoidable = false;      // one of the groups has several members, and data nodes run elsewhere, too

  std::string sentence() const;
  std::string advice() const;
};

class Layout {
 public:
  struct Server {
    NodeId id = 0;
    std::string host;
    std::uint32_t domain = 0;
    GroupId group = kNoGroup;
  };
  explicit Layout(std::vector<Server> servers);  // data nodes and management servers
  static Layout of(const Catalog& catalog);

  // The places over which the votes of the metadata log are spread, each named after its first server. They are the
  // zones, or the hosts if there are fewer than three zones.
  std::map<NodeId, NodeId> zones_of_votes() const;
  // `voters` empty: as the leader will choose them.
  std::vector<SinglePoint> single_points(const std::set<NodeId>& voters = {}) const;
  // The same groups with other members, so that each spans zones as far as possible.
  Layout regrouped() const;
  const std::vector<Server>& servers() const { return servers_; }

 private:
  using Places = std::map<std::string, std::vector<NodeId>>;  // "" holds the servers that are in none
  Places zones() const;
  Places hosts() const;
  void add_single_points(const Places& places, const std::set<NodeId>& voters, std::vector<SinglePoint>* all) const;

  std::vector<Server> servers_;
};

}  // namespace ndb::meta
