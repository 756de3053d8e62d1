#include "admin/status.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "base/text.h"
#include "admin/config.h"

namespace ndb::admin {

namespace {

std::string stock_state(const std::string& word) {
  if (word == "STARTED" || word == "SINGLE USER MODE" || word == "SHUTTING_DOWN") return "in_sync";
  if (word == "STARTING" || word == "RESTARTING" || word == "RESUME") return "joining";
  if (word == "NOT_STARTED") return "not_started";
  if (word == "CONNECTED") return "connected";
  return "down";
}

}  // namespace

ClusterStatus parse_stock_status(const std::map<std::string, std::string>& values) {
  ClusterStatus s;
  s.stock = true;
  std::map<NodeId, NodeStatus> nodes;
  for (const auto& [key, value] : values) {
    if (!key.starts_with("node.")) continue;
    const std::size_t dot = key.find('.', 5);
    if (dot == std::string::npos) continue;
    auto id = parse_node_ids(key.substr(5, dot - 5));
    if (!id || id->size() != 1) continue;
    NodeStatus& n = nodes[id->front()];
    n.id = id->front();
    const std::string name = key.substr(dot + 1);
    if (name == "type") n.type = value == "NDB" ? "data" : value == "MGM" ? "mgm" : "api";
    if (name == "status") {
      n.state = stock_state(value);
      n.stopping = value == "SHUTTING_DOWN";
      n.connected = n.state != "down";
      if (value == "SINGLE USER MODE") n.doing = "single user mode";
    }
    if (name == "address") n.address = n.host = value == "0.0.0.0" ? "" : value;
    if (name == "node_group" && !value.empty() && value.front() != '-') {
      n.group = static_cast<GroupId>(std::strtoul(value.c_str(), nullptr, 10));
    }
    if (name == "is_single_user" && value == "1") s.single_user = n.id;
    if (name == "dynamic_id") n.dynamic_id = std::strtoll(value.c_str(), nullptr, 10);
    if (name == "version") n.ndb_version = std::strtoul(value.c_str(), nullptr, 10);
    if (name == "startphase") n.phase = std::strtoul(value.c_str(), nullptr, 10);
  }
  std::map<GroupId, std::vector<NodeId>> groups;
  for (auto& [id, n] : nodes) {
    if (!n.data() || n.state != "in_sync") n.group.reset();  // it says 0 for those
    if (n.type == "api" && n.state == "down") n.state = "free";
    if (n.group) groups[*n.group].push_back(id);
    s.started |= n.data() && n.state == "in_sync";
    s.nodes.push_back(n);
  }
  for (auto& [id, members] : groups) {
    s.replicas = std::max<std::uint64_t>(s.replicas, members.size());
    s.groups.push_back({id, members});
  }
  return s;
}

void infer_stock_groups(ClusterStatus* s, const config::Config& config) {
  s->replicas = config::replicas(config);
  for (ClusterStatus::Group& g : s->groups) {
    const auto rank = [&](const NodeStatus& n) {
      const config::Node* configured = config.find(n.id);
      const bool absent = n.data() && !n.group && n.state != "in_sync";
      return std::tuple(!absent, configured == nullptr || configured->group != g.id,
                        std::abs(n.id - g.members.front()));
    };
    while (g.members.size() < s->replicas) {
      NodeStatus& n = *std::ranges::min_element(s->nodes, {}, rank);
      if (std::get<0>(rank(n))) break;
      n.group = g.id;
      g.members.insert(std::ranges::upper_bound(g.members, n.id), n.id);
    }
  }
}

namespace {
Result<ClusterStatus> read_status_with(Client& tool, const Client::Keys& keys, Time patience) {
  auto r = tool.ask("ndb status", keys, patience);
  if (r) return parse_status(r->bulk);
  if (!Client::unknown_command(r.failure())) return r.failure();
  tool.ask("set clientversion", {{"major", "8"}, {"minor", "4"}, {"build", "8"}},
           patience);  // then it tells the single user
  auto stock = tool.ask("get status", {{"types", "NDB MGM API"}}, patience);
  if (!stock) return stock.failure();
  ClusterStatus s = parse_stock_status(stock->values);
  if (std::ranges::none_of(s.nodes, [](const NodeStatus& n) { return n.data() && n.state != "in_sync"; })) return s;
  const auto present = read_config(tool);
  // NDB's server, just started, lists its nodes before it gives out its configuration.
  if (!present && present.failure().text.find("not yet confirmed") != std::string::npos) return s;
  if (!present) return present.failure();
  infer_stock_groups(&s, present->config);
  return s;
}
}  // namespace

Result<ClusterStatus> read_status(Client& tool, Time patience) { return read_status_with(tool, {}, patience); }
Result<ClusterStatus> read_fresh_status(Client& tool) { return read_status_with(tool, {{"fresh", "1"}}, 0); }

Failure explained(Client& tool, Failure f, std::string_view advice) {
  if (f.error != Error::unreachable) return f;
  const auto status = read_status(tool);
  if (!status) return f;
  if (std::ranges::any_of(status->nodes, [](const NodeStatus& n) { return n.silent_s != 0; }))
    advice = "see 'ndb-mgm why'";
  if (const std::string missing = status->missing_groups(); !missing.empty())
    return {Error::not_ready, fmt::format("{}; {}", missing, advice)};
  std::string text = f.sentence();
  if (const std::string_view general = error_info(f.error).sentence; text.starts_with(general))
    text.replace(0, general.size(), "a data node does not answer");
  return {Error::not_ready, text + "; see 'ndb-mgm why'"};
}

Failure check_version(const ClusterStatus& s, std::uint64_t if_version) {
  const std::uint64_t changed = std::max(s.view, s.changed_version);
  if (if_version == 0 || changed <= if_version) return {};
  return {Error::version_moved,
          fmt::format("the cluster changed at version {}, after version {}", changed, if_version)};
}

Failure drop_in_words(const Failure& f, const std::string& group) {
  const std::string n = "node group " + group;
  if (f.text.ends_with("-1")) return {Error::no_such_group, "no " + n};
  if (f.text.ends_with("-2")) {
    return {Error::group_in_use, n + " holds fragments of tables, even if they have no rows; drop these tables first"};
  }
  return f;
}

}  // namespace ndb::admin
