#include "admin/converge/goal.h"

#include "base/text.h"
#include "config/roles.h"

namespace ndb::admin::converge {

namespace {

// `status` has the file's nodes.
std::vector<Holder> holders_in(const config::Config& file, const ClusterStatus& status) {
  const std::map<NodeId, Place> places = places_in(status);
  std::vector<Holder> holders;
  for (const config::Node& section : file.nodes) {
    if (section.kind != config::Kind::ndbd || config::is_spare(file, section)) continue;
    const NodeStatus& node = *status.node(section.id);
    const GroupId present = node.group.value_or(kNoGroup);
    const std::optional<GroupId> stated = config::written_group(file, section);
    const bool stays = node.disabled || stated == kNoGroup;
    if (stays && present == kNoGroup) continue;
    const GroupId pinned = stays ? present : stated.value_or(kNoGroup);
    holders.push_back(
        {node.id, places.at(node.id), data_memory(file, status, node.id), present, pinned, node.serves()});
  }
  return holders;
}

// Empty: nothing.
std::string what_shrinks(const Goal& goal, const State& state) {
  if (const auto leaving = leaving_nodes(goal.file, state); !leaving.empty()) return "removes " + node_list(leaving);
  const std::size_t replicas = config::replicas(state.config);
  if (goal.replicas < replicas) return fmt::format("lowers NoOfReplicas from {} to {}", replicas, goal.replicas);
  const auto api_nodes = [](const config::Config& c) {
    return std::ranges::count(c.nodes, config::Kind::api, &config::Node::kind);
  };
  if (api_nodes(goal.file.config) < api_nodes(state.config)) return "has fewer [mysqld] sections than the cluster";
  std::size_t members = 0;
  for (const ClusterStatus::Group& g : state.status.groups) members += std::min(g.members.size(), goal.replicas);
  if (goal.groups.size() * goal.replicas < members) return "leaves fewer data nodes in node groups";
  return {};
}

}  // namespace

GroupId Goal::group_of(NodeId node) const {
  for (const auto& [id, members] : groups) {
    if (std::ranges::binary_search(members, node)) return id;
  }
  return kNoGroup;
}

Result<Goal> choose_goal(const File& file, const Wishes& wishes, const State& state, bool refills_groups) {
  auto configure = first_configuration(file, state);
  if (!configure) return configure.failure();
  Goal goal{file, wishes, std::move(*configure), state.status.generation, {}, config::replicas(file.config)};
  State configured = state;
  if (goal.configure) take_step(&configured, *goal.configure);

  const std::vector<Holder> holders = holders_in(file.config, configured.status);
  if (holders.empty()) return {Error::wrong_number_of_nodes, "no data node would hold rows"};
  Seats seats{.groups = wishes.groups, .replicas = goal.replicas, .refills_groups = refills_groups};
  if (seats.groups == 0 && holders.size() % goal.replicas != 0) {
    return {Error::wrong_number_of_nodes,
            fmt::format(
                "the number of data nodes that are to hold rows, {}, is no multiple of NoOfReplicas, {}; add {} more",
                holders.size(), goal.replicas, goal.replicas - holders.size() % goal.replicas)};
  }
  if (seats.groups == 0) seats.groups = holders.size() / goal.replicas;
  if (seats.groups > limits::kGroupsMax)
    return {Error::bad_group_id, fmt::format("a cluster takes at most {} node groups", limits::kGroupsMax)};
  for (const ClusterStatus::Group& g : state.status.groups) seats.existing.push_back(g.id);
  auto groups = choose_groups(holders, seats);
  if (!groups) return groups.failure();
  goal.groups = std::move(*groups);

  const std::string shrinks = what_shrinks(goal, state);
  if (shrinks.empty() || wishes.allow_shrink) return goal;
  return {Error::illegal_change, fmt::format("the file {}; if that is intended, use --allow-shrink", shrinks)};
}

}  // namespace ndb::admin::converge
