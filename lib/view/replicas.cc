#include "view/replicas.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "base/text.h"
#include "view/numbers.h"

namespace ndb::view {

namespace {

struct ReplicaStep {
  GroupId group = 0;
  NodeId node = 0;  // 0: no node is free
  bool adds = false;

  std::string command() const {
    return fmt::format("ndb-nodegroup {} {} --node={} --wait", adds ? "add" : "remove", group,
                       node == 0 ? "ID" : std::to_string(node));
  }
};

class ReplicaPlanner {
 public:
  ReplicaPlanner(const ClusterStatus& status, const std::map<NodeId, GroupId>& wishes)
      : status_(status), wishes_(wishes) {}

  std::vector<ReplicaStep> plan() {
    std::vector<ReplicaStep> steps;
    for (const ClusterStatus::Group& g : status_.groups) {
      std::vector<NodeId> members = g.members;
      std::erase_if(members, [&](NodeId id) { return std::ranges::count(g.leaving, id) != 0; });
      while (members.size() < status_.replicas) {
        members.push_back(take_free_node(g.id, members));
        steps.push_back({g.id, members.back(), true});
      }
      // Those that do not serve go first, then the highest ids.
      std::ranges::stable_sort(members, {}, [&](NodeId id) { return !serves(id); });
      for (; members.size() > status_.replicas; members.pop_back()) steps.push_back({g.id, members.back(), false});
    }
    return steps;
  }

 private:
  bool serves(NodeId id) const { return status_.node(id) != nullptr && status_.node(id)->serves(); }

  // Prefers a node that is meant for this group, then one on another host, then one that runs.
  NodeId take_free_node(GroupId group, const std::vector<NodeId>& members) {
    const auto rank = [&](const NodeStatus& n) {
      const auto wish = wishes_.find(n.id);
      const int meant = wish == wishes_.end() || wish->second == kNoGroup ? 1 : wish->second == group ? 0 : 2;
      const bool shares_host = std::ranges::any_of(
          members, [&](NodeId id) { return status_.node(id) != nullptr && status_.node(id)->host == n.host; });
      return std::tuple(meant, shares_host, !n.serves(), n.id);
    };
    const NodeStatus* best = nullptr;
    for (const NodeStatus& n : status_.nodes) {
      if (!n.data() || n.group || n.disabled || taken_.contains(n.id)) continue;
      if (best == nullptr || rank(n) < rank(*best)) best = &n;
    }
    return best == nullptr ? NodeId{0} : *taken_.insert(best->id).first;
  }

  const ClusterStatus& status_;
  const std::map<NodeId, GroupId>& wishes_;
  std::set<NodeId> taken_;
};

constexpr const char* kFurtherNode = "add a data node with NodeGroup=65536 to the configuration, and start it";

}  // namespace

std::string replica_difference(const ClusterStatus& s, const ClusterStatus::Group& g) {
  if (s.stock || s.replicas == 0 || g.members.size() == s.replicas) return {};
  return fmt::format("node group {} has {} member{}, NoOfReplicas is {}", g.id, g.members.size(),
                     g.members.size() == 1 ? "" : "s", s.replicas);
}

std::vector<std::string> replica_steps(const ClusterStatus& s, const std::map<NodeId, GroupId>& wishes) {
  std::vector<std::string> steps;
  for (const ReplicaStep& step : ReplicaPlanner(s, wishes).plan()) {
    if (step.node == 0) {
      steps.emplace_back(kFurtherNode);
    } else if (step.adds && !s.node(step.node)->connected) {
      steps.push_back(fmt::format("start node {}", step.node));
    }
    steps.push_back(step.command());
  }
  return steps;
}

std::string replica_advice(const ClusterStatus& s, GroupId group) {
  const std::map<NodeId, GroupId> no_wishes;
  for (const ReplicaStep& step : ReplicaPlanner(s, no_wishes).plan()) {
    if (step.group != group) continue;
    const std::string use = fmt::format("'{}' {} a member", step.command(), step.adds ? "adds" : "removes");
    return step.node == 0 ? fmt::format("{}; then {}", kFurtherNode, use) : use;
  }
  return {};
}

std::string departure_sentence(const NodeStatus& n) {
  if (n.vote) return fmt::format("node {} holds no rows, but still has a vote; keep its machine running", n.id);
  std::string text = fmt::format("node {} holds no rows; its machine can be switched off", n.id);
  if (n.backups.empty()) return text;
  return fmt::format(
      "{}, but {} {} cannot be read without it, unless another node has a copy; 'ndb-mgm backup fetch' saves one", text,
      n.backups.size() == 1 ? "backup" : "backups", join_ids(n.backups, ", "));
}

}  // namespace ndb::view
