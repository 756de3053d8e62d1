// Rules that concern more than one value.
#include <algorithm>
#include <set>

#include "base/log_destination.h"
#include "base/text.h"
#include "config/raw.h"
#include "config/roles.h"
#include "config/reserve.h"
#include "env/limits.h"
#include "meta/layout.h"
#include "meta/tablespaces.h"

namespace ndb::config {
namespace {

// The first word of a ThreadConfig ("main={cpubind=0},ldm={count=2}") that is not a thread type; empty: all are.
std::string unknown_thread_type(std::string_view threads) {
  static const std::set<std::string, std::less<>> kTypes{"main", "ldm", "query",    "tc",     "recv",   "send",
                                                         "rep",  "io",  "watchdog", "idxbld", "recover"};
  std::string type;
  bool braces = false;
  for (std::size_t i = 0; i <= threads.size(); ++i) {
    const char c = i == threads.size() ? ',' : threads[i];
    if (c == '{' || c == '}') braces = c == '{';
    if (braces || c == '}' || c == '=' || c == ' ') continue;
    if (c != ',') {
      type += c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c;
      continue;
    }
    if (!type.empty() && !kTypes.count(type)) return type;
    type.clear();
  }
  return {};
}

class Checker {
 public:
  Checker(const Config& c, const Origin& o, std::vector<Problem>& p) : c_(c), origin_(o), problems_(p) {}

  void check() {
    counts();
    bool replicas_agree = true;
    for (const Node& n : c_.nodes) {
      if (n.kind != Kind::ndbd) continue;
      replicas_agree = replicas_agree && effective_number(c_, n, "NoOfReplicas") == replicas(c_);
      data_node(n);
    }
    if (replicas_agree) {
      groups();
    } else {
      error(default_line(Kind::ndbd), "NoOfReplicas differs between data nodes");
    }
    for (const Node& n : c_.nodes) any_node(n);
    diskless_mix();
    initial_disk_objects();
    one_value_for_all();
    heartbeat_order();
    host_names();
    redundancy();
    arbitrators();
    links();
  }

 private:
  void error(int line, std::string text) { add_error(problems_, line, std::move(text)); }
  void warning(int line, std::string text) {
    if (problems_.size() < limits::kConfigProblemsMax) add_warning(problems_, line, std::move(text));
  }
  int default_line(Kind k) const {
    const auto it = origin_.defaults.find(k);
    return it == origin_.defaults.end() ? 0 : it->second;
  }
  static std::string named(const Node& n) { return fmt::format("node {}", n.id); }
  std::string host(const Node& n) const { return effective(c_, n, "HostName"); }

  void counts() {
    for (Kind k : {Kind::ndb_mgmd, Kind::ndbd, Kind::api}) {
      const bool one = std::any_of(c_.nodes.begin(), c_.nodes.end(), [&](const Node& n) { return n.kind == k; });
      if (!one) error(0, "there is no [" + std::string(kind_name(k)) + "] section; at least one is needed");
    }
  }

  void at_most(const Node& n, const char* low, const char* high) {
    if (written_value(c_, n, low).empty()) return;
    const std::string limit = effective(c_, n, high);
    if (limit.empty() || effective_number(c_, n, low) <= to_number(limit)) return;
    error(origin_.node(n.id), named(n) + ": " + low + " " + effective(c_, n, low) + " is above " + high + " " + limit);
  }

  void any_node(const Node& n) {
    if (const std::string to = written_value(c_, n, "LogDestination"); !to.empty()) {
      if (auto r = parse_log_destination(to, {}); !r) error(origin_.node(n.id), named(n) + ": " + r.failure().text);
    }
    if (const std::string threads = written_value(c_, n, "ThreadConfig"); !threads.empty()) {
      if (const std::string type = unknown_thread_type(threads); !type.empty()) {
        error(origin_.node(n.id),
              named(n) + ": ThreadConfig has no threads of type '" + type +
                  "'; there are main, ldm, query, tc, recv, send, rep, io, watchdog, idxbld, recover");
      }
    }
  }

  // Only a warning: release 1.0.1 took any text, and its configurations stay valid.
  void initial_disk_objects() {
    const auto first = std::ranges::find(c_.nodes, Kind::ndbd, &Node::kind);
    for (const auto& [parameter, parse] : {std::pair{"InitialLogfileGroup", &meta::initial_logfile_group},
                                           std::pair{"InitialTablespace", &meta::initial_tablespace}}) {
      const std::string value = first == c_.nodes.end() ? "" : written_value(c_, *first, parameter);
      if (const auto changes = parse(value); !changes && !value.empty())
        warning(default_line(Kind::ndbd), fmt::format("{} is ignored: {}", parameter, changes.failure().text));
    }
  }

  void diskless_mix() {
    std::set<std::string> values;
    for (const Node& n : c_.nodes) {
      if (n.kind == Kind::ndbd) values.insert(effective(c_, n, "Diskless"));
    }
    if (values.size() > 1)
      warning(default_line(Kind::ndbd),
              "only some data nodes are Diskless: no commit is durable while those serve alone");
  }

  void one_value_for_all() {
    const auto first = std::ranges::find(c_.nodes, Kind::ndbd, &Node::kind);
    std::set<std::string> names;
    for (const Node& n : c_.nodes) {
      for (const auto& [name, value] : n.written) {
        if (n.kind == Kind::ndbd && one_for_all_nodes(name)) names.insert(name);
      }
    }
    for (const std::string& name : names) {
      const std::string counts = effective(c_, *first, name);
      const auto other = std::ranges::find_if(
          c_.nodes, [&](const Node& n) { return n.kind == Kind::ndbd && effective(c_, n, name) != counts; });
      if (other == c_.nodes.end()) continue;
      warning(origin_.node(other->id),
              fmt::format("{}: its {} has no effect, because the whole cluster uses the value of {}, {}; set it for "
                          "all data nodes",
                          named(*other), name, named(*first), counts));
    }
  }

  void data_node(const Node& n) {
    const int line = origin_.node(n.id);
    constexpr std::uint64_t kStartMin = 3000;  // an election, and a new leader's patience
    if (const auto ms = effective_number(c_, n, "StartFailureTimeout"); ms != 0 && ms < kStartMin)
      warning(line, fmt::format("{}: a StartFailureTimeout of {} milliseconds is too short for a start of the cluster",
                                named(n), ms));
    if (effective_number(c_, n, "MaxNoOfConcurrentOperations") <
        effective_number(c_, n, "MaxNoOfConcurrentTransactions")) {
      error(line, named(n) + ": MaxNoOfConcurrentOperations is below MaxNoOfConcurrentTransactions");
    }
    at_most(n, "MaxDMLOperationsPerTransaction", "MaxNoOfConcurrentOperations");
    at_most(n, "ReservedConcurrentOperations", "MaxNoOfConcurrentOperations");
    at_most(n, "ReservedConcurrentTransactions", "MaxNoOfConcurrentTransactions");
    at_most(n, "ReservedConcurrentScans", "MaxNoOfConcurrentScans");
    at_most(n, "ReservedConcurrentIndexOperations", "MaxNoOfConcurrentIndexOperations");
    at_most(n, "ReservedFiredTriggers", "MaxNoOfFiredTriggers");
    at_most(n, "ReservedLocalScans", "MaxNoOfLocalScans");
    at_most(n, "ReservedTransactionBufferMemory", "TransactionBufferMemory");
    const auto parts = effective_number(c_, n, "NoOfFragmentLogParts");
    static const std::set<std::uint64_t> kParts{4, 6, 8, 10, 12, 16, 20, 24, 32};
    if (!kParts.count(parts)) {
      error(line,
            fmt::format("{}: NoOfFragmentLogParts {} is none of 4, 6, 8, 10, 12, 16, 20, 24, 32", named(n), parts));
    }
    const std::uint64_t workers = ldm_threads(effective(c_, n, "ThreadConfig")).value_or(1);
    if (workers < 1 || workers > limits::kWorkersMax) {
      error(line, fmt::format("{}: ThreadConfig asks for {} workers (ldm); a node has 1 to {}", named(n), workers,
                              limits::kWorkersMax));
    }
    if (!written_value(c_, n, "TransactionMemory").empty()) {
      for (const char* old : {"MaxNoOfConcurrentIndexOperations", "MaxNoOfFiredTriggers", "MaxNoOfLocalOperations",
                              "MaxNoOfLocalScans"}) {
        if (!written_value(c_, n, old).empty()) {
          error(line, named(n) + ": TransactionMemory and " + old + " exclude each other");
        }
      }
    }
    if (effective(c_, n, "StopOnError") == "1") {
      for (const char* angel : {"MaxStartFailRetries", "StartFailRetryDelay"}) {
        if (!written_value(c_, n, angel).empty()) error(line, named(n) + ": " + angel + " needs StopOnError=0");
      }
    }
    const auto wish = written_value(c_, n, "NodeGroup");
    if (!wish.empty() && n.group >= limits::kGroupsMax && n.group != kNoGroup) {
      error(line, fmt::format("{}: NodeGroup {} is neither below {} nor 65536 (no group yet)", named(n), wish,
                              limits::kGroupsMax));
    }
    if (is_spare(c_, n) && n.group != kNoGroup) error(line, named(n) + ": Spare and NodeGroup exclude each other");
    if (wish.empty() && n.group == kNoGroup && in_reserve(c_, n)) warning(line, groupless_reserve_warning(n.id));
  }

  void groups() {
    std::map<GroupId, std::vector<const Node*>> members;
    for (const Node& n : c_.nodes) {
      if (n.kind == Kind::ndbd && n.group != kNoGroup) members[n.group].push_back(&n);
    }
    const bool any = std::any_of(c_.nodes.begin(), c_.nodes.end(), [](const Node& n) { return n.kind == Kind::ndbd; });
    // A running cluster comes to this when the nodes that it began with have left.
    if (any && members.empty())
      warning(default_line(Kind::ndbd),
              "no data node has a node group; to start a new cluster from this, remove NodeGroup=65536");
    const std::size_t size = replicas(c_);
    for (const auto& [group, nodes] : members) {
      const int line = origin_.node(nodes.back()->id);
      if (group >= limits::kGroupsMax && written_value(c_, *nodes.back(), "NodeGroup").empty()) {
        error(line, fmt::format("more than {} node groups", limits::kGroupsMax));
      }
      if (const std::size_t before = problems_.size(); nodes.size() != size) {
        error(line, fmt::format("node group {} has {}{}, NoOfReplicas is {}", group, nodes.size(),
                                nodes.size() == 1 ? " member" : " members", size));
        if (problems_.size() > before) problems_.back().of_group_size = true;
      } else if (std::all_of(nodes.begin(), nodes.end(), [&](const Node* n) { return in_reserve(c_, *n); })) {
        error(line, fmt::format("all members of node group {} are in reserve", group));
      }
    }
  }

  void heartbeat_order() {
    std::map<std::uint64_t, const Node*> order;
    bool zero = false, other = false;
    for (const Node& n : c_.nodes) {
      if (n.kind != Kind::ndbd) continue;
      const auto place = effective_number(c_, n, "HeartbeatOrder");
      (place == 0 ? zero : other) = true;
      if (place != 0 && !order.emplace(place, &n).second) {
        error(origin_.node(n.id), named(n) + ": another data node has the same HeartbeatOrder");
      }
    }
    if (zero && other) error(default_line(Kind::ndbd), "HeartbeatOrder is 0 on some data nodes and not on others");
  }

  // The host of an inactive node is often made up, so mistakes count only among the others.
  void host_names() {
    const std::size_t before = problems_.size();
    host_mix(true);
    addresses(true);
    if (problems_.size() == before) return;
    problems_.resize(before);
    host_mix(false);
    addresses(false);
  }

  // Other computers cannot reach a node whose host is localhost.
  void host_mix(bool with_inactive) {
    const Node* local = nullptr;
    const Node* remote = nullptr;
    for (const Node& n : c_.nodes) {
      const std::string h = host(n);
      if (h.empty() || (!with_inactive && is_inactive(c_, n))) continue;
      (loopback_host(h) ? local : remote) = &n;
    }
    if (!local || !remote) return;
    error(origin_.node(local->id), named(*local) + " has the host " + quoted(host(*local)) + " and " + named(*remote) +
                                       " the host " + quoted(host(*remote)) +
                                       "; localhost cannot be mixed with other hosts");
  }

  void addresses(bool with_inactive) {
    std::map<std::pair<std::string, std::string>, NodeId> taken;
    for (const Node& n : c_.nodes) {
      const bool mgmd = n.kind == Kind::ndb_mgmd;
      if ((!mgmd && n.kind != Kind::ndbd) || (!with_inactive && is_inactive(c_, n))) continue;
      const std::string port = effective(c_, n, mgmd ? "PortNumber" : "ServerPort");
      if (port.empty() || port == "0") continue;
      const auto [it, fresh] = taken.emplace(std::pair(lowered(host(n)), port), n.id);
      if (fresh) continue;
      error(origin_.node(n.id), fmt::format("{} and node {} have the same host and port: {}", named(n), it->second,
                                            quoted(host(n) + ":" + port)));
    }
  }

  void redundancy() {
    std::vector<meta::Layout::Server> servers;
    for (const Node& n : c_.nodes) {
      if (n.kind == Kind::api || in_reserve(c_, n) || is_inactive(c_, n)) continue;
      const auto domain = static_cast<std::uint32_t>(effective_number(c_, n, "LocationDomainId"));
      servers.push_back({n.id, lowered(host(n)), domain, n.kind == Kind::ndbd ? n.group : kNoGroup});
    }
    const meta::Layout layout(std::move(servers));
    for (const meta::SinglePoint& point : layout.single_points()) {
      if (replicas(c_) == 1) continue;  // that says it already
      const std::string lines = point.is_avoidable ? safe_groups(layout) : "";
      warning(origin_.node(point.nodes.back()), point.sentence() + "; " + (lines.empty() ? point.advice() : lines));
    }
  }

  // Empty: there are none.
  static std::string safe_groups(const meta::Layout& layout) {
    const meta::Layout better = layout.regrouped();
    if (std::ranges::any_of(better.single_points(), &meta::SinglePoint::is_avoidable)) return {};
    std::map<GroupId, std::vector<NodeId>> groups;
    for (const meta::Layout::Server& server : better.servers()) groups[server.group].push_back(server.id);
    groups.erase(kNoGroup);
    std::string lines;
    for (const auto& [id, members] : groups)
      lines += fmt::format("{}NodeGroup={} for {}", lines.empty() ? "" : " and ", id, node_list(members));
    return "before the first start, write " + lines;
  }

  void arbitrators() {
    const auto arbitrates = [&](const Node& n) {
      return n.kind != Kind::ndbd && effective(c_, n, "ArbitrationRank") != "0";
    };
    if (std::ranges::none_of(c_.nodes, arbitrates) && !c_.nodes.empty())
      warning(0, "there is no arbitrator: every ArbitrationRank is 0");
  }

  std::size_t possible_links() const {
    std::map<Kind, std::size_t> before;  // nodes
    std::size_t links = 0;
    for (const Node& n : c_.nodes) {
      for (const auto& [kind, count] : before) links += may_link(kind, n.kind) ? count : 0;
      before[n.kind]++;
    }
    return links;
  }

  void links() {
    std::set<std::string> versions;
    if (possible_links() > c_.links.size()) {  // the implied ones all say the same
      versions.insert(effective_values(c_, Link{}).at("PreferIPVersion"));
    }
    for (const Link& l : c_.links) {
      const Values v = effective_values(c_, l);
      if (v.count("PreferIPVersion")) versions.insert(v.at("PreferIPVersion"));
      const auto server = static_cast<NodeId>(to_number(v.at("NodeIdServer")));
      if (server != l.node1 && server != l.node2) {
        error(origin_.link(l), fmt::format("NodeIdServer {} is not an end of the link", server));
      } else if (v.at(server == l.node1 ? "HostName1" : "HostName2").empty()) {
        error(origin_.link(l), fmt::format("node {} listens for this link and needs a HostName", server));
      }
    }
    if (versions.count("5")) error(default_line(Kind::tcp), "PreferIPVersion is neither 4 nor 6");
    if (versions.size() > 1) error(default_line(Kind::tcp), "PreferIPVersion differs between links");
    for (const Node& n : c_.nodes) {
      if (n.kind == Kind::ndb_mgmd && host(n).empty()) {
        error(origin_.node(n.id), named(n) + ": a management server listens and needs a HostName");
      }
    }
  }

  const Config& c_;
  const Origin& origin_;
  std::vector<Problem>& problems_;
};

}  // namespace

void check_config(const Config& c, const Origin& o, std::vector<Problem>& problems) { Checker(c, o, problems).check(); }

}  // namespace ndb::config
