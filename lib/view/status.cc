#include "view/status.h"

#include <algorithm>

#include "base/text.h"
#include "view/json_records.h"
#include "env/identity.h"
#include "wire/trouble.h"

namespace ndb::view {

namespace {

std::optional<std::uint64_t> optional_number(const JsonValue& v) {
  if (v.is_null()) return std::nullopt;
  return v.number();
}

NodeStatus read_node(const JsonValue& v) {
  NodeStatus n;
  n.id = static_cast<NodeId>(v["id"].number());
  n.type = v["type"].text;
  n.host = v["host"].text;
  n.address = v["address"].text;
  n.connected = v["connected"].boolean();
  n.disabled = v["disabled"].boolean();
  n.silent_s = v["silent_s"].number();
  n.too_old = v["too_old"].boolean();
  n.member_id = v["member_id"].text;
  n.vote = v["vote"].boolean();
  n.removed = v["removed"].boolean();
  if (auto g = optional_number(v["reserved_in"])) n.reserved_in = static_cast<GroupId>(*g);
  for (const JsonValue& backup : v["backups"].items) n.backups.push_back(backup.number());
  n.stopping = v["stopping"].boolean();
  n.restarting = v["restarting"].boolean();
  if (auto g = optional_number(v["group"])) n.group = static_cast<GroupId>(*g);
  n.spare = v["spare"].boolean();
  n.replaces = static_cast<NodeId>(v[n.group ? "replaces" : "replaced_by"].number());
  n.failed_for_s = optional_number(v["failed_for_s"]);
  read_json(v["health"], n.health);
  n.incarnation = v["incarnation"].number();
  n.generation = v["generation"].number();
  n.version = v["version"].number();
  n.port = v["port"].number();
  n.workers = v["workers"].number();
  n.memory_used = optional_number(v["memory_used"]);
  n.memory_total = optional_number(v["memory_total"]);
  n.memory_configured = optional_number(v["memory_configured"]);
  n.feed_position = optional_number(v["feed_position"]);
  n.zone = static_cast<std::uint32_t>(v["zone"].number());
  n.disk_free = optional_number(v["disk_free"]);
  n.rows = optional_number(v["rows"]);
  n.phase = v["phase"].number();
  n.percent = v["percent"].number();
  n.seconds_left = optional_number(v["seconds_left"]);
  n.doing = v["doing"].text;
  n.ended = v["ended"].text;
  for (const JsonValue& name : v["kept"].items) n.kept.push_back(name.text);
  n.longest_step_us = optional_number(v["longest_step_us"]);
  n.longest_step = v["longest_step"].text;
  n.reads_per_s = optional_number(v["reads_per_s"]);
  n.writes_per_s = optional_number(v["writes_per_s"]);
  n.read_p99_us = optional_number(v["read_p99_us"]);
  n.transaction_p99_us = optional_number(v["transaction_p99_us"]);
  n.state = v["state"].text;
  if (!n.data()) n.state = n.connected ? "connected" : n.type == "api" ? "free" : "down";
  if (n.data() && n.disabled) n.state = "disabled";
  if (n.data() && n.state == "down" && n.connected)
    n.state = v["phase"].is_null() || n.phase != 0 ? "joining" : "not_started";
  if (n.data() && !n.connected) {  // its last report says nothing about the present
    n.rows = n.memory_used = n.memory_total = std::nullopt;
    n.reads_per_s = n.writes_per_s = n.read_p99_us = n.transaction_p99_us = std::nullopt;
  }
  return n;
}

// A server without the catalog lists no nodes, but it is one itself.
NodeStatus answering_server(NodeId id) {
  NodeStatus n;
  n.id = id;
  n.type = "mgm";
  n.state = "connected";
  n.connected = true;
  return n;
}

}  // namespace

const NodeStatus* ClusterStatus::node(NodeId id) const {
  auto i = std::find_if(nodes.begin(), nodes.end(), [&](const NodeStatus& n) { return n.id == id; });
  return i == nodes.end() ? nullptr : &*i;
}

const ClusterStatus::Group* ClusterStatus::group(GroupId id) const {
  const auto i = std::ranges::find(groups, id, &Group::id);
  return i == groups.end() ? nullptr : &*i;
}

bool ClusterStatus::group_survives(NodeId but, const std::vector<NodeId>& others) const {
  const NodeStatus* n = node(but);
  if (n == nullptr || !n->group) return true;
  return std::any_of(nodes.begin(), nodes.end(), [&](const NodeStatus& o) {
    const bool goes = o.id == but || std::find(others.begin(), others.end(), o.id) != others.end();
    return !goes && o.data() && o.group == n->group && o.serves();
  });
}

std::string ClusterStatus::missing_groups(bool spare) const {
  std::string text;
  for (const Group& g : groups) {
    bool runs = false;
    std::vector<NodeId> down, silent, starting;
    for (NodeId id : g.members) {
      const NodeStatus* n = node(id);
      const bool connected = n != nullptr && n->connected;
      runs = runs || (connected && n->state == "in_sync");
      (connected ? starting : n != nullptr && n->linked() ? silent : down).push_back(id);
    }
    if (runs || g.spare != spare) continue;
    text += fmt::format("{}{} has no running member: ", text.empty() ? "node group " : "; node group ", g.id);
    const char* comma = "";
    for (const auto& [ids, state] : {std::pair{&down, "down"}, {&silent, "silent"}, {&starting, "starting"}}) {
      if (ids->empty()) continue;
      text += fmt::format("{}{} {} {}", comma, node_list(*ids), ids->size() == 1 ? "is" : "are", state);
      comma = ", ";
    }
  }
  return text;
}

std::vector<NodeId> ClusterStatus::restart_order() const {
  std::vector<NodeId> order;
  std::size_t most = 0;
  for (const Group& g : groups) most = std::max(most, g.members.size());
  auto add = [&](NodeId id) {
    const NodeStatus* n = node(id);
    if (n != nullptr && n->data() && !n->disabled) order.push_back(id);
  };
  for (std::size_t member = 0; member < most; ++member) {
    for (const Group& g : groups) {
      if (member < g.members.size()) add(g.members[member]);
    }
  }
  for (const NodeStatus& n : nodes) {
    if (!n.group) add(n.id);
  }
  return order;
}

bool ClusterStatus::refuses_writes(const Group& g) const {
  return std::ranges::any_of(g.members, [&](NodeId id) {
    const NodeStatus* member = node(id);
    return member != nullptr && member->serves() && member->doing == wire::kRedoRunsOut;
  });
}

std::string ClusterStatus::leaderless() const {
  return std::string(error_info(Error::not_leader).sentence) + (no_quorum.empty() ? "" : " (" + no_quorum + ")");
}

std::vector<NodeId> sound_members(const ClusterStatus& status, const ClusterStatus::Group& group) {
  std::vector<NodeId> sound = group.members;
  std::erase_if(sound,
                [&](NodeId id) { return !status.node(id)->serves() || std::ranges::count(group.leaving, id) != 0; });
  return sound;
}

Result<ClusterStatus> parse_status(std::string_view json) {
  auto v = JsonValue::parse(json);
  if (!v) return v.failure();
  const JsonValue& o = *v;
  ClusterStatus s;
  s.json = std::string(json);
  s.name = o["cluster"].text;
  s.identity = o["cluster_id"].text;
  s.version = o["version"].number();
  s.view = o["view"].number();
  s.changed_version = o["changed_version"].number();
  s.generation = o["generation"].number();
  s.job = o["job"].number();
  s.replicas = o["replicas"].number();
  s.started = o["started"].boolean();
  s.leader = static_cast<NodeId>(o["leader"].number());
  s.full_disk = static_cast<NodeId>(o["full_disk"].number());
  s.tls_trouble = o["tls_trouble"].text;
  s.no_quorum = o["no_quorum"].text;
  s.expiries = expiries_of(read_certificates(o));
  s.answering = static_cast<NodeId>(o["node"].number());
  s.single_user = static_cast<NodeId>(o["single_user"].number());
  for (const JsonValue& n : o["nodes"].items) s.nodes.push_back(read_node(n));
  if (s.nodes.empty() && s.answering != 0) s.nodes.push_back(answering_server(s.answering));
  std::sort(s.nodes.begin(), s.nodes.end(), [](const auto& a, const auto& b) { return a.id < b.id; });
  s.feature_level = o["feature_level"].number();
  s.durable_epoch = o["durable_epoch"].number();
  s.sealed = {o["sealed"]["tables"].number(), o["sealed"]["table"].text, o["sealed"]["truncates"].boolean()};
  s.disk = read_disk_data(o["disk"]);
  s.clients_left_out = o["clients_left_out"].number();
  read_json(o["sql_servers"], s.sql_servers);
  read_json(o["server_notes"], s.server_notes);
  read_json(o["stranded_sql_servers"], s.stranded_sql_servers);
  read_json(o["recovery"], s.recovery);
  s.page = o["page"].text;
  for (const JsonValue& c : o["clients"].items) {
    auto& client = s.clients.emplace_back();
    client.node = static_cast<NodeId>(c["node"].number());
    client.address = c["address"].text;
    for (const JsonValue& n : c["data_nodes"].items) client.data_nodes.push_back(static_cast<NodeId>(n.number()));
  }
  for (const JsonValue& g : o["groups"].items) {
    auto& group = s.groups.emplace_back();
    group.id = static_cast<GroupId>(g["id"].number());
    group.drained = g["drained"].boolean();
    group.spare = g["spare"].boolean();
    group.lacks_copy_of = g["lacks_copy_of"].text;
    for (const JsonValue& m : g["members"].items) group.members.push_back(static_cast<NodeId>(m.number()));
    for (const JsonValue& m : g["entering"].items) group.entering.push_back(static_cast<NodeId>(m.number()));
    for (const JsonValue& m : g["leaving"].items) group.leaving.push_back(static_cast<NodeId>(m.number()));
  }
  return s;
}

}  // namespace ndb::view
