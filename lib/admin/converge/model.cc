#include "admin/converge/model.h"

#include <utility>

#include "admin/roles.h"
#include "base/check.h"
#include "base/text.h"
#include "config/diff.h"
#include "config/memory.h"
#include "config/settings.h"
#include "view/room.h"

namespace ndb::admin::converge {

namespace {

constexpr std::uint64_t kDoubtfulPart = 16;  // of the rows' bytes: a node that copies them may pack them better

std::uint64_t bytes_in(const State& state, GroupId group) {
  return state.bytes.contains(group) ? state.bytes.at(group) : 0;
}

NodeStatus& node_in(State* state, NodeId id) {
  const auto node = std::ranges::find(state->status.nodes, id, &NodeStatus::id);
  NDB_CHECK(node != state->status.nodes.end());
  return *node;
}

const char* type_in_status(config::Kind kind) {
  if (kind == config::Kind::ndbd) return "data";
  return kind == config::Kind::api ? "api" : "mgm";
}

NodeStatus reconfigured_node(const State& state, const config::Config& next, const config::Node& node) {
  const config::Node* before = state.config.find(node.id);
  const bool is_new = before == nullptr || before->kind != node.kind || state.status.node(node.id) == nullptr;
  NodeStatus status = is_new ? NodeStatus() : *state.status.node(node.id);
  status.id = node.id;
  status.type = type_in_status(node.kind);
  status.host = config::effective(next, node, "HostName");
  status.zone = static_cast<std::uint32_t>(config::effective_number(next, node, "LocationDomainId"));
  if (is_new || config::in_reserve(state.config, *before) != config::in_reserve(next, node)) {
    status.disabled = config::in_reserve(next, node);
    if (!status.connected) status.state = "down";
  }
  return status;
}

void reconfigure(State* state, const std::string& text) {
  config::Config next = config::parse_running(text).config;
  next.stock = state->config.stock;
  std::erase_if(state->pending, [&](const auto& restart) {  // the file may adopt what a node has
    const config::Node* section = next.find(restart.first);
    if (restart.second.why != "DataMemory" || section == nullptr) return false;
    return node_in(state, section->id).memory_total.value_or(UINT64_MAX) <=
           data_memory(next, state->status, section->id);
  });
  for (const auto& step : config::restart_plan(config::diff(state->config, next), next, next.stock).steps) {
    const NodeStatus* node = state->status.node(step.nodes.front());
    if (node == nullptr || !node->data()) continue;
    const bool initial = step.restart == config::Restart::initial_node;
    if (!node->connected && (!initial || node->incarnation == 0)) continue;  // its next start does it
    state->pending[node->id].why = step.parameters.front();
    state->unlisted.erase(node->id);
  }
  std::vector<NodeStatus> nodes;
  nodes.reserve(next.nodes.size());
  for (const config::Node& node : next.nodes) nodes.push_back(reconfigured_node(*state, next, node));
  state->status.nodes = std::move(nodes);
  state->status.replicas = config::replicas(next);
  state->status.generation++;
  state->config = std::move(next);
  std::erase_if(state->pending, [&](const auto& restart) { return state->status.node(restart.first) == nullptr; });
}

void run_node(State* state, NodeId id, bool restarts) {
  NodeStatus& node = node_in(state, id);
  node.state = node.data() ? "in_sync" : "connected";
  node.connected = true;
  node.stopping = false;
  node.failed_for_s.reset();
  node.incarnation++;
  if (restarts) state->pending.erase(id);
  if (node.data() && !state->pending.contains(id))
    node.workers = config::settings_of(state->config, *state->config.find(id)).workers();
}

void set_member(State* state, GroupId id, NodeId node, bool is_member) {
  auto& groups = state->status.groups;
  auto group = std::ranges::lower_bound(groups, id, {}, &ClusterStatus::Group::id);
  if (group == groups.end() || group->id != id) group = groups.insert(group, {id, {}});
  for (auto* list : {&group->members, &group->entering, &group->leaving}) std::erase(*list, node);
  if (is_member) group->members.insert(std::ranges::upper_bound(group->members, node), node);
  node_in(state, node).group = is_member ? std::optional(id) : std::nullopt;
  if (group->members.empty()) groups.erase(group);
}

NodeId stand_in_of(const State& state, NodeId member) {
  const meta::Nodes roles = roles_in(state.status);
  return meta::stand_in_for(roles, roles.at(member));
}

void add_to_group(State* state, const Step& step) {
  for (const NodeId id : step.nodes) {
    const bool is_new = !node_in(state, id).group;
    node_in(state, id).state = "in_sync";
    set_member(state, step.groups.front(), id, true);
    if (!is_new) continue;
    node_in(state, id).replaces = step.replaces;
    if (const NodeId stand_in = stand_in_of(*state, id))
      node_in(state, stand_in).replaces = step.replaces == 0 ? NodeId{0} : stand_in;
  }
}

void remove_from_group(State* state, GroupId group, NodeId id) {
  node_in(state, id).replaces = stand_in_of(*state, id);
  set_member(state, group, id, false);
}

// What the placement of rows depends on: each group's percentage of the memory, and its workers.
std::map<GroupId, std::pair<std::uint64_t, std::uint64_t>> shares_and_workers(const State& state) {
  std::map<GroupId, std::pair<std::uint64_t, std::uint64_t>> all;
  const auto memory = capacities(state);
  std::uint64_t total = 0;
  for (const auto& [id, bytes] : memory) total += bytes;
  for (const ClusterStatus::Group& g : state.status.groups) {
    auto& [share, workers] = all[g.id];
    if (state.status.stock) continue;  // NDB gives every group the same
    share = 100 * memory.at(g.id) / std::max<std::uint64_t>(total, 1);
    workers = UINT64_MAX;
    for (const NodeId id : g.members) workers = std::min(workers, state.status.node(id)->workers);
  }
  return all;
}

}  // namespace

void take_step(State* state, const Step& step) {
  const auto before = shares_and_workers(*state);
  switch (step.action) {
    case Action::configure:
    case Action::retire:
      reconfigure(state, step.text);
      for (const NodeId id : step.nodes) state->pending.erase(id);
      break;
    case Action::withdraw:
      for (auto& [id, values] : state->live) values.erase(step.parameter);
      break;
    case Action::start:
    case Action::restart:
      for (const auto& [id, placement] : before) state->workers.try_emplace(id, placement.second);
      for (const NodeId id : step.nodes) run_node(state, id, step.action == Action::restart);
      break;
    case Action::add:
    case Action::create:
      add_to_group(state, step);
      break;
    case Action::release:
    case Action::remove:
      remove_from_group(state, step.groups.front(), step.nodes.front());
      break;
    case Action::drain:
      state->bytes = bytes_after_move(*state, step.groups);
      for (const GroupId group : step.groups) {
        for (const NodeId id : std::vector(state->status.group(group)->members)) set_member(state, group, id, false);
      }
      return;  // it leaves the workers as they are
    case Action::spread:
      state->bytes = bytes_after_move(*state, {});
      state->workers.clear();
      state->is_spread = true;
      break;
    case Action::wait:
      state->moves.erase(std::exchange(state->status.job, 0));
      break;
    case Action::cancel:
      state->moves.erase(step.job);
      if (state->status.job == step.job) state->status.job = 0;
      state->is_spread = false;
      break;
  }
  if (shares_and_workers(*state) != before) state->is_spread = false;
}

std::uint64_t data_memory(const config::Config& config, const ClusterStatus& status, NodeId node) {
  const config::Node* section = config.find(node);
  NDB_CHECK(section != nullptr);
  if (!config::is_sized_by_host(config, *section)) return config::effective_number(config, *section, "DataMemory");
  const std::uint64_t most = config::find_parameter(config::Kind::ndbd, "DataMemory")->most;
  // A node that started before others came to its host gets their share at its next start.
  std::uint64_t least = most;
  for (const config::Node& other : config.nodes) {
    if (status.node(other.id) == nullptr || !config::has_same_share(config, *section, other)) continue;
    least = std::min(least, status.node(other.id)->memory_total.value_or(most));
  }
  return least;
}

std::map<GroupId, std::uint64_t> capacities(const State& state) {
  std::map<GroupId, std::uint64_t> all;
  for (const ClusterStatus::Group& g : state.status.groups) {
    std::uint64_t& least = all[g.id] = UINT64_MAX;
    for (const NodeId id : g.members) least = std::min(least, data_memory(state.config, state.status, id));
  }
  return all;
}

std::map<GroupId, std::uint64_t> bytes_after_move(const State& state, const std::vector<GroupId>& drained) {
  const auto own_part = [&](std::uint64_t bytes) {
    return static_cast<double>(bytes - std::min(bytes, state.grain.common_bytes));
  };
  const auto weight = [&](std::uint64_t memory) { return state.status.stock ? 1 : own_part(memory) + 1; };
  std::map<GroupId, std::uint64_t> groups = capacities(state);
  for (const GroupId id : drained) groups.erase(id);
  double rows = 0, weights = 0;
  for (const auto& [id, bytes] : state.bytes) rows += own_part(bytes);
  for (const auto& [id, memory] : groups) weights += weight(memory);
  const auto largest = std::ranges::max_element(groups, {}, [](const auto& group) { return group.second; });
  const double bucket = std::min(rows, static_cast<double>(state.grain.bucket_bytes));
  const bool is_uneven = groups.size() > 1 && bucket > rows * weight(largest->second) / weights;
  if (is_uneven) {
    rows -= bucket;
    weights -= weight(largest->second);
  }
  for (auto& [id, size] : groups)
    size = state.grain.common_bytes + static_cast<std::uint64_t>(rows * weight(size) / weights);
  if (is_uneven) largest->second = state.grain.common_bytes + static_cast<std::uint64_t>(bucket);
  return groups;
}

Failure check_room_of_member(const State& state, NodeId node, GroupId group) {
  const std::uint64_t memory = data_memory(state.config, state.status, node), bytes = bytes_in(state, group);
  const view::RoomNeed need{
      .node = node, .memory = memory, .more = bytes, .doubt = bytes / kDoubtfulPart, .loads = true};
  return view::judge_room(need, fmt::format("the rows of node group {}", group)).refusal;
}

Failure check_room_to_serve(const State& state, NodeId node, GroupId group) {
  const view::RoomNeed need{
      .node = node, .memory = data_memory(state.config, state.status, node), .more = bytes_in(state, group)};
  return view::judge_room(need, fmt::format("the rows of node group {}", group)).refusal;
}

Failure check_room_for_move(const State& state, const std::vector<GroupId>& drained) {
  const auto placements = shares_and_workers(state);
  for (const auto& [group, after] : bytes_after_move(state, drained)) {
    const std::uint64_t used = bytes_in(state, group), more = after - std::min(after, used);
    // Rows that go to another worker of their node are there twice for a while. A drain leaves them alone.
    const std::uint64_t workers = placements.at(group).second;
    const auto earlier = state.workers.find(group);
    std::uint64_t twice = 0;
    if (drained.empty() && earlier != state.workers.end() && earlier->second < workers)
      twice = std::min(used, after) / 100 * state.grain.lot_percent / workers * (workers - earlier->second);
    for (const NodeId node : state.status.group(group)->members) {
      const view::RoomNeed peak{node, data_memory(state.config, state.status, node), after, twice,
                                twice / kDoubtfulPart};
      if (Failure f = view::judge_room(peak, "the rows for the new workers").refusal) return f;
      const view::RoomNeed need{node, data_memory(state.config, state.status, node), used, more, more / kDoubtfulPart};
      if (Failure f = view::judge_room(need, "the rows to move").refusal) return f;
    }
  }
  return {};
}

bool moves_server(std::string_view parameter) {
  return parameter == "HostName" || parameter == "PortNumber" || parameter == "DataDir";
}

GroupId lowest_free_group(const ClusterStatus& status) {
  GroupId id = 0;
  while (status.group(id) != nullptr) id++;
  return id;
}

}  // namespace ndb::admin::converge
