#include "admin/converge/repair.h"

#include "admin/roles.h"
#include "base/text.h"
#include "view/numbers.h"
#include "view/spares.h"
#include "wire/trouble.h"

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
                reason + "; earlier backups may lose parts, and a change feed that lags may lose epochs",
                {failed},
                {g.id}};
  }
  return std::nullopt;
}

bool is_due(const NodeStatus& n, std::uint64_t after_s) {
  const bool is_coming = n.linked() && n.doing != wire::kLeftForSlowDisk;
  if (is_coming || n.disabled || !n.failed_for_s) return false;
  return *n.failed_for_s >= after_s;
}

std::string failure_in_words(const NodeStatus& n) {
  const auto seconds = static_cast<double>(n.failed_for_s.value_or(0));
  return fmt::format("node {} failed {} ago", n.id, view::show_seconds(seconds));
}

Result<Step> begin_replacement(const State& state, const NodeStatus& member, std::string reason) {
  const GroupId group = member.group.value_or(kNoGroup);
  const std::uint64_t bytes = state.bytes.contains(group) ? state.bytes.at(group) : 0;
  const Result<NodeId> spare = view::choose_spare(state.status, member, bytes);
  if (!spare) return spare.failure();
  return Step{.action = Action::add,
              .reason = std::move(reason),
              .nodes = {*spare},
              .groups = {group},
              .replaces = member.id,
              .replaces_running = member.linked()};
}

// Of a member that does not serve, and that the repair leaves alone.
std::string absence_in_words(const NodeStatus& n, std::uint64_t after_s) {
  if (n.disabled) return fmt::format("node {} is in reserve", n.id);
  if (n.linked()) return fmt::format("node {} runs, but does not serve", n.id);
  if (!n.failed_for_s)
    return fmt::format("node {0} is down, but is not known to have failed ('ndb-converge --replace={0}' replaces it)",
                       n.id);
  if (is_due(n, after_s)) return failure_in_words(n);
  return fmt::format("{}, and has {} to return", failure_in_words(n), view::show_seconds(static_cast<double>(after_s)));
}

// Empty: the group is not short.
std::string shortage_in_words(const ClusterStatus& status, const ClusterStatus::Group& g, std::uint64_t after_s) {
  const std::vector<NodeId> sound = sound_members(status, g);
  if (sound.size() >= status.replicas) return {};
  std::vector<std::string> causes;
  for (const NodeId id : g.members) {
    if (std::ranges::contains(g.leaving, id)) {
      causes.push_back(fmt::format("node {} is leaving", id));
    } else if (!std::ranges::contains(sound, id)) {
      causes.push_back(absence_in_words(*status.node(id), after_s));
    }
  }
  if (g.members.size() < status.replicas) causes.emplace_back("it has too few members ('ndb-nodegroup add' adds one)");
  return fmt::format("node group {} stays with {} of {} copies: {}", g.id, sound.size(), status.replicas,
                     fmt::join(causes, "; "));
}

// Adds to `unrepaired` why members that are due must stay.
std::optional<Step> next_step_in(const State& state, const ClusterStatus::Group& g, std::uint64_t after_s,
                                 std::vector<std::string>* unrepaired) {
  const ClusterStatus& status = state.status;
  if (auto step = rest_of_repair(status, g)) return step;
  // A spare that has failed before the end of its repair is replaced in its turn.
  const meta::Nodes roles = roles_in(status);
  std::vector<NodeId> due, staying;
  for (const NodeId id : g.members) {
    const NodeStatus& n = *status.node(id);
    const NodeId stand_in = meta::stand_in_for(roles, roles.at(id));
    if (stand_in == 0) {
      (is_due(n, after_s) ? due : staying).push_back(id);
    } else if (is_due(n, after_s)) {
      unrepaired->push_back(
          fmt::format("{}, but spare {}, which replaces it, does not serve", failure_in_words(n), stand_in));
    }
  }
  if (!g.entering.empty() || !g.leaving.empty()) return std::nullopt;
  if (due.empty() || staying.size() >= status.replicas) return std::nullopt;
  const NodeStatus& failed = *status.node(due.front());
  Result<Step> step = begin_replacement(state, failed, failure_in_words(failed));
  if (step) return std::move(*step);
  unrepaired->push_back(failure_in_words(failed) + ", but " + step.failure().sentence());
  return std::nullopt;
}

Failure cannot_replace(NodeId id, const Failure& why) {
  return {why.error, fmt::format("node {} cannot be replaced: {}", id, why.sentence())};
}

// Why a replacement that has begun has no next step.
Failure obstacle_of(const ClusterStatus& status, NodeId stand_in) {
  if (!status.node(stand_in)->serves())
    return {Error::bad_node_state, fmt::format("spare {}, which steps in for it, does not serve", stand_in)};
  return {Error::would_lose_group,
          fmt::format("it runs, and its node group would have fewer than {} members that serve; start or replace the "
                      "others first",
                      status.replicas)};
}

Failure check_can_begin(const ClusterStatus& status, const ClusterStatus::Group& g, const NodeStatus& member) {
  if (!g.entering.empty() || !g.leaving.empty())
    return {Error::bad_node_state, fmt::format("node group {} is changing its members; wait for that", g.id)};
  if (member.linked() && status.feature_level < meta::kLevelWithReplacements)
    return {Error::illegal_change, "it runs; stop it, or raise the feature level with 'ndb-mgm upgrade'"};
  return {};
}

}  // namespace

Repair next_repair(const State& state, std::uint64_t after_s) {
  const ClusterStatus& status = state.status;
  std::vector<ClusterStatus::Group> groups = status.groups;  // those with the fewest copies first
  std::ranges::stable_sort(groups, {}, [&](const auto& g) { return sound_members(status, g).size(); });
  Repair repair;
  for (const ClusterStatus::Group& g : groups) {
    const std::size_t told = repair.unrepaired.size();
    if (auto step = next_step_in(state, g, after_s, &repair.unrepaired)) return {std::move(step), {}, {}};
    if (repair.unrepaired.size() != told) continue;
    if (std::string shortage = shortage_in_words(status, g, after_s); !shortage.empty())
      repair.short_groups.push_back(std::move(shortage));
  }
  return repair;
}

Result<std::optional<Step>> next_replacement(const State& state, NodeId member) {
  const ClusterStatus& status = state.status;
  const NodeStatus* n = status.node(member);
  if (n == nullptr || !n->data())
    return Failure{Error::no_such_node, fmt::format("no data node {} in the configuration", member)};
  if (!n->group) {
    if (n->replaces != 0 && n->replaces != member) return std::optional<Step>();
    return cannot_replace(member, {Error::bad_node_id, "it is in no node group"});
  }
  const ClusterStatus::Group& g = *status.group(*n->group);
  if (auto step = rest_of_repair(status, g)) return step;
  const meta::Nodes roles = roles_in(status);
  if (const NodeId stand_in = meta::stand_in_for(roles, roles.at(member)))
    return cannot_replace(member, obstacle_of(status, stand_in));
  if (const Failure why = check_can_begin(status, g, *n)) return cannot_replace(member, why);
  Result<Step> step = begin_replacement(state, *n, fmt::format("node {} is to be replaced", member));
  if (!step) return cannot_replace(member, step.failure());
  return std::optional(std::move(*step));
}

}  // namespace ndb::admin::converge
