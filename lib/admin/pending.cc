#include "admin/pending.h"

#include <algorithm>
#include <set>

#include "base/text.h"
#include "admin/config.h"
#include "config/diff.h"
#include "config/spelling.h"

namespace ndb::admin {

namespace {

std::string list(const std::vector<std::string>& names) {
  std::string all;
  for (const std::string& name : names) all += (all.empty() ? "" : ", ") + name;
  return all;
}

Failure needs_stop(std::uint64_t generation) {
  return Failure{
      Error::illegal_change,
      fmt::format("a change since generation {} requires a stop of the whole cluster; see 'ndb-config diff {}'",
                  generation, generation)};
}

// Values that a node was told to keep, where the configuration has another one by now.
Failure add_kept(Client& tool, const ClusterStatus& s, std::map<NodeId, PendingRestart>* pending) {
  if (std::all_of(s.nodes.begin(), s.nodes.end(), [](const NodeStatus& n) { return n.kept.empty(); })) return {};
  auto present = read_config(tool, s.generation);
  if (!present) return present.failure();
  for (const NodeStatus& n : s.nodes) {
    const config::Node* configured = present->config.find(n.id);
    for (const std::string& kept : n.kept) {
      const std::size_t equal = std::min(kept.find('='), kept.size() - 1);
      const std::string name = kept.substr(0, equal);
      if (configured == nullptr) continue;
      if (config::same_value(name, config::effective(present->config, *configured, name), kept.substr(equal + 1)))
        continue;
      std::string& why = (*pending)[n.id].why;
      why += (why.empty() ? "" : ", ") + name;
    }
  }
  return {};
}

std::uint64_t memory_of(const config::Config& c, NodeId id) {
  const config::Node* n = c.find(id);
  return n == nullptr ? 0 : config::to_number(config::effective(c, *n, "DataMemory"));
}

// A node follows a rise of DataMemory at once, and keeps that much when a later generation takes it back. One that has
// more than any recent generation gives it was told so with `set --live`.
bool keeps_earlier_memory(Client& tool, const ClusterStatus& s, const config::Config& present, const NodeStatus& n) {
  constexpr std::uint64_t kRecent = 16;
  const std::uint64_t has = n.memory_total.value_or(0);
  if (has <= memory_of(present, n.id)) return false;
  for (std::uint64_t g = s.generation - 1; g > n.generation && s.generation - g <= kRecent; g--) {
    if (const auto then = read_config(tool, g); then && memory_of(then->config, n.id) >= has) return true;
  }
  return false;
}

// NDB's data nodes tell what they run with. Its management servers do not: they restart if a change that concerns them
// has reached no data node yet.
Result<std::map<NodeId, PendingRestart>> pending_in_stock(Client& tool, const ClusterStatus& s) {
  std::map<NodeId, PendingRestart> pending, servers;
  const auto present = read_config(tool);
  bool begun = false;
  for (const NodeStatus& n : s.nodes) {
    if (!n.data() || !n.up()) continue;
    auto own = present ? read_config_of_node(tool, s, n.id) : present.failure();
    if (!own) return own.failure();
    begun = begun || own->generation == present->generation;
    const auto plan = config::restart_plan(config::diff(own->config, present->config), present->config, true);
    if (plan.worst >= config::Restart::system) return needs_stop(own->generation);
    for (const config::RestartStep& step : plan.steps) {
      const PendingRestart restart{step.restart == config::Restart::initial_node, list(step.parameters)};
      const NodeStatus* who = s.node(step.nodes[0]);
      if (who == &n && own->generation != present->generation) pending[n.id] = restart;
      if (who != nullptr && who->type == "mgm") servers[who->id] = restart;
    }
  }
  if (!begun) pending.merge(servers);
  return pending;
}

}  // namespace

// Every node is judged by the changes between its own generation and the present one, and by the values that it was
// told to keep.
Result<std::map<NodeId, PendingRestart>> pending_restarts(Client& tool, const ClusterStatus& s) {
  if (s.stock) return pending_in_stock(tool, s);
  std::map<NodeId, PendingRestart> pending;
  std::set<std::uint64_t> older;
  for (const NodeStatus& n : s.nodes) {
    if (n.data() && n.generation != 0 && n.generation < s.generation) older.insert(n.generation);
  }
  if (!older.empty()) {
    auto present = read_config(tool, s.generation);
    if (!present) return present.failure();
    for (std::uint64_t generation : older) {
      auto old = read_config(tool, generation);
      if (!old) return old.failure();
      const auto plan = config::restart_plan(config::diff(old->config, present->config), present->config);
      if (plan.worst >= config::Restart::system) {
        return needs_stop(generation);
      }
      for (const config::RestartStep& step : plan.steps) {
        for (NodeId id : step.nodes) {
          const NodeStatus* n = s.node(id);
          if (n == nullptr || !n->data() || n->generation != generation) continue;
          pending[id] = {step.restart == config::Restart::initial_node, list(step.parameters)};
        }
      }
    }
    for (const NodeStatus& n : s.nodes) {
      if (n.data() && keeps_earlier_memory(tool, s, present->config, n))
        pending.try_emplace(n.id, PendingRestart{false, "DataMemory"});
    }
  }
  if (auto f = add_kept(tool, s, &pending)) return f;
  return pending;
}

}  // namespace ndb::admin
