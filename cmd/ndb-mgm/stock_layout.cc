#include "stock_layout.h"

#include "base/text.h"

namespace ndb::cli {

namespace {

constexpr std::uint64_t kSpokenVersion = 8 << 16 | 4 << 8 | 8;  // what our own server says it speaks

std::string version_words(const NodeStatus& n) {
  const std::uint64_t v = n.ndb_version != 0 ? n.ndb_version : kSpokenVersion;
  const std::string number = fmt::format("{}.{}.{}", v >> 16 & 255, v >> 8 & 255, v & 255);
  return "mysql-" + number + " ndb-" + number;
}

std::string state_words(const ClusterStatus& s, const NodeStatus& n) {
  if (!n.connected) return "not connected";
  if (n.state == "in_sync" && !s.grants_leases()) return "unknown";
  if (n.state == "in_sync") return s.single_user != 0 || n.doing == "single user mode" ? "single user mode" : "started";
  if (n.state == "joining") return "starting";
  if (n.state == "not_started") return "not started";
  return n.state;
}

// The data node with the lowest dynamic id.
NodeId master_of(const ClusterStatus& s) {
  const NodeStatus* lowest = nullptr;
  for (const NodeStatus& n : s.nodes) {
    if (!n.data() || !n.connected) continue;
    if (lowest == nullptr || n.dynamic_id < lowest->dynamic_id) lowest = &n;
  }
  return lowest == nullptr ? NodeId{0} : lowest->id;
}

std::string show_node(const ClusterStatus& s, const NodeStatus& n, NodeId master) {
  const bool single = s.single_user == n.id && n.type == "api";
  if (!n.connected) {
    return fmt::format("id={} (not connected, accepting connect from {}{})\n", n.id,
                       n.host.empty() ? "any host" : n.host, single ? ", allowed single user" : "");
  }
  const std::string& address = n.address.empty() ? n.host : n.address;
  std::string line = fmt::format("id={}\t@{}  ({}", n.id, address, version_words(n));
  if (n.data()) {
    if (const std::string state = state_words(s, n); state != "started") line += ", " + state;
    line += n.group ? fmt::format(", Nodegroup: {}", *n.group) : ", no nodegroup";
    if (n.id == master) line += ", *";
  }
  if (single) line += ", allowed single user";
  return line + ")\n";
}

}  // namespace

std::string stock_show(const ClusterStatus& s) {
  std::string text = "Cluster Configuration\n---------------------\n";
  const NodeId master = master_of(s);
  struct Part {
    const char* type;
    const char* header;
  };
  for (const Part& part : {Part{"data", "[ndbd(NDB)]"}, Part{"mgm", "[ndb_mgmd(MGM)]"}, Part{"api", "[mysqld(API)]"}}) {
    std::string lines;
    std::size_t count = 0;
    for (const NodeStatus& n : s.nodes) {
      if (n.type != part.type) continue;
      ++count;
      lines += show_node(s, n, master);
    }
    for (const wire::ClientInfo& server : s.sql_servers) {
      if (server.node != 0 || std::string_view(part.type) != "api") continue;
      ++count;
      lines += fmt::format("id=0\t@{}  ({})\n", view::host_of_address(server.address), version_words({}));
    }
    text += fmt::format("{}\t{} node(s)\n{}\n", part.header, count, lines);
  }
  return text;
}

std::string stock_status(const ClusterStatus& s, const NodeStatus& n) {
  const std::string line = fmt::format("Node {}: {}", n.id, state_words(s, n));
  if (!n.connected) return line + "\n";
  const std::string phase = n.state == "joining" ? fmt::format(" (Last completed phase {})", n.phase) : "";
  return line + phase + " (" + version_words(n) + ")\n";
}

}  // namespace ndb::cli
