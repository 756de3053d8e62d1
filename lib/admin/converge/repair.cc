#include "admin/converge/repair.h"

#include "admin/converge/grouping.h"
#include "admin/roles.h"
#include "base/text.h"
#include "view/numbers.h"
#include "view/spares.h"

namespace ndb::admin::converge {

namespace {

// A failed node may have come back, and another member may be down by now.
bool is_needed(const ClusterStatus& status, const ClusterStatus::Group& g, NodeId failed) {
  std::vector<NodeId> others = sound_members(status, g);
  std::erase(others, failed);
  return status.node(failed)->linked() && others.size() < status.replicas;
}

// Of a repair that has begun.
std::optional<Step> rest_of_repair(const ClusterStatus& status, const ClusterStatus::Group& g) {
  for (const NodeId id : g.members) {
    const NodeStatus& spare = *status.node(id);
    if (spare.replaces == id || std::ranges::count(g.members, spare.replaces) == 0) continue;
    // It may replace a spare whose own repair is unfinished. The first node to fail must go first.
    NodeId failed = spare.replaces;
    for (std::size_t links = 0; links < g.members.size(); links++) {
      const NodeId earlier = status.node(failed)->replaces;
      if (earlier != id && std::ranges::count(g.members, earlier) != 0) failed = earlier;
    }
    const std::string reason = fmt::format("spare {} replaces node {} in node group {}", id, failed, g.id);
    if (spare.connected && std::ranges::count(g.entering, id) != 0) return Step{Action::add, reason, {id}, {g.id}};
    if (!spare.serves() || is_needed(status, g, failed)) continue;
    return Step{Action::remove,
                reason + "; backups lose the parts on that node, and a change feed that lags may lose epochs",
                {failed},
                {g.id}};
  }
  return std::nullopt;
}

bool is_due(const NodeStatus& n, std::uint64_t after_s) {
  if (n.linked() || n.disabled || !n.failed_for_s) return false;
  return *n.failed_for_s >= after_s;
}

std::string failure_in_words(const NodeStatus& n) {
  const auto seconds = static_cast<double>(n.failed_for_s.value_or(0));
  return fmt::format("node {} failed {} ago", n.id, view::show_seconds(seconds));
}

// The smallest one that keeps the group's capacity, else the largest.
Result<NodeId> choose_spare(const State& state, const ClusterStatus::Group& g) {
  const std::vector<NodeId> living = sound_members(state.status, g);
  if (living.empty()) return {Error::all_nodes_dead, "no member of its node group is in sync"};
  if (g.members.size() >= meta::kMembersMax) return {Error::wrong_number_of_nodes, "its node group is full"};
  const std::map<NodeId, Place> places = places_in(state.status);
  const std::uint64_t capacity = capacities(state).at(g.id);
  Failure why{Error::wrong_number_of_nodes, "no spare is left"};
  std::vector<std::tuple<std::uint64_t, std::uint64_t, NodeId>> suitable;
  for (const NodeStatus& spare : state.status.nodes) {
    if (!view::is_ready_spare(spare)) continue;
    if (std::ranges::any_of(living, [&](NodeId id) { return places.at(id).zone == places.at(spare.id).zone; })) {
      why.text = "no spare is in a zone that its node group lacks";
      continue;
    }
    const std::uint64_t memory = data_memory(state.config, state.status, spare.id);
    suitable.emplace_back(capacity - std::min(capacity, memory), memory, spare.id);
  }
  std::ranges::sort(suitable);
  for (const auto& [lost, memory, id] : suitable) {
    why = check_room_to_serve(state, id, g.id);
    if (!why) return id;
  }
  return why;
}

}  // namespace

Repair next_repair(const State& state, std::uint64_t after_s) {
  const ClusterStatus& status = state.status;
  std::vector<ClusterStatus::Group> groups = status.groups;  // those with the fewest copies first
  std::ranges::stable_sort(groups, {}, [&](const auto& g) { return sound_members(status, g).size(); });
  const meta::Nodes roles = roles_in(status);
  Repair repair;
  for (const ClusterStatus::Group& g : groups) {
    if (auto step = rest_of_repair(status, g)) return {std::move(step), {}};
    // A spare that has failed before the end of its repair is replaced in its turn.
    std::vector<NodeId> due, staying;
    for (const NodeId id : g.members) {
      const NodeStatus& n = *status.node(id);
      const NodeId stand_in = meta::stand_in_for(roles, roles.at(id));
      if (stand_in == 0) {
        (is_due(n, after_s) ? due : staying).push_back(id);
      } else if (is_due(n, after_s)) {
        repair.unrepaired.push_back(
            fmt::format("{}, but spare {}, which replaces it, does not serve", failure_in_words(n), stand_in));
      }
    }
    if (!g.entering.empty() || !g.leaving.empty()) continue;
    if (due.empty() || staying.size() >= status.replicas) continue;
    const std::string reason = failure_in_words(*status.node(due.front()));
    const Result<NodeId> spare = choose_spare(state, g);
    if (spare) return {Step{Action::add, reason, {*spare}, {g.id}, {}, due.front()}, {}};
    repair.unrepaired.push_back(reason + ", but " + spare.failure().sentence());
  }
  return repair;
}

}  // namespace ndb::admin::converge
