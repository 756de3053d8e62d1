#include "config/roles.h"

#include <algorithm>

#include "config/raw.h"

namespace ndb::config {
namespace {

GroupId real_group(const meta::Nodes& nodes, NodeId id) { return nodes.contains(id) ? nodes.at(id).group : kNoGroup; }

// Without any spare, its nodes make up whole groups. It may have fewer than the cluster only if the `unpaired` spares,
// whose failed nodes it lacks, would not make up whole groups.
bool needs_no_spare(const Config& config, const meta::Nodes& nodes, std::size_t unpaired) {
  std::set<GroupId> groups;
  for (const auto& [id, group] : members_of(nodes)) groups.insert(group);
  std::size_t holders = 0;
  for (const Node& n : config.nodes) {
    if (is_spare(config, n)) continue;
    if (n.group != kNoGroup || real_group(nodes, n.id) != kNoGroup) holders++;
  }
  if (holders % replicas(config) != 0) return false;
  return holders / replicas(config) >= groups.size() || unpaired % replicas(config) != 0;
}

void mark_spare(const Config& config, Node& node, bool spare) {
  node.written.erase("Spare");
  node.written.erase("NodeGroup");
  if (is_spare(config, node) != spare) node.written["Spare"] = spare ? "1" : "0";
  if (written_group(config, node)) node.written["NodeGroup"] = std::to_string(kNoGroup);  // against a default
}

}  // namespace

bool is_spare(const Config& config, const Node& node) { return written_value(config, node, "Spare") == "1"; }

std::optional<GroupId> written_group(const Config& config, const Node& node) {
  const std::string written = written_value(config, node, "NodeGroup");
  if (written.empty()) return std::nullopt;
  return static_cast<GroupId>(to_number(written));
}

void write_groups(Config* config, const std::map<NodeId, GroupId>& groups) {
  for (const auto& [id, group] : groups) config->find(id)->written["NodeGroup"] = std::to_string(group);
  assign_groups(*config);
}

std::map<NodeId, NodeId> exchange_roles(Config* config, const meta::Nodes& nodes) {
  std::set<NodeId> spares, others;
  for (const Node& n : config->nodes) {
    if (n.kind == Kind::ndbd) (is_spare(*config, n) ? spares : others).insert(n.id);
  }
  std::map<NodeId, NodeId> exchanged = meta::exchanged_roles(nodes, spares, others);
  // The operator has put a new node in the place of the failed one, or has given up its group.
  const auto is_unpaired = [](const auto& pair) { return pair.second == 0; };
  const auto unpaired = static_cast<std::size_t>(std::ranges::count_if(exchanged, is_unpaired));
  if (needs_no_spare(*config, nodes, unpaired)) std::erase_if(exchanged, is_unpaired);
  if (exchanged.empty()) return exchanged;
  for (const auto& [spare, replaced] : exchanged) {
    mark_spare(*config, *config->find(spare), false);
    if (replaced != 0) mark_spare(*config, *config->find(replaced), true);
  }
  std::map<NodeId, GroupId> moved;  // replaced in one group, they have stepped in for a member of another
  for (const auto& [id, group] : members_of(nodes)) {
    if (nodes.at(id).replaces == 0 || !others.contains(id)) continue;
    if (written_group(*config, *config->find(id)).value_or(kNoGroup) != kNoGroup) moved[id] = group;
  }
  write_groups(config, moved);
  return exchanged;
}

std::string with_exchanged_roles(const std::string& text, const meta::Nodes& nodes) {
  ParseResult file = parse_running(text);
  if (!file.ok() || has_whole_groups(file.config)) return text;
  if (exchange_roles(&file.config, nodes).empty() || !has_whole_groups(file.config)) return text;
  return print_ini(file.config);
}

Config with_real_roles(const Config& config, const meta::Nodes& nodes) {
  if (members_of(nodes).empty()) return config;
  Config real = config;
  exchange_roles(&real, nodes);
  std::map<NodeId, GroupId> members, outsiders;
  for (Node& n : real.nodes) {
    if (n.kind != Kind::ndbd || in_reserve(real, n)) continue;
    const GroupId group = real_group(nodes, n.id);
    if (group == kNoGroup) {
      if (!is_spare(real, n)) outsiders[n.id] = group;
      continue;
    }
    members[n.id] = group;
    if (is_spare(real, n)) mark_spare(real, n, false);
    if (written_group(real, n) != group) n.written.erase("NodeGroup");
  }
  // Groups are stated only if the order of the ids does not give them: such a file also applies after later changes.
  write_groups(&real, outsiders);
  if (std::ranges::any_of(members, [&](const auto& m) { return real.find(m.first)->group != m.second; }))
    write_groups(&real, members);
  if (!has_whole_groups(real)) return config;
  return real;
}

bool is_of_role(const Change& change) { return change.parameter == "NodeGroup" || change.parameter == "Spare"; }

std::vector<Change> diff_in_cluster(const Config& from, const Config& to, const meta::Nodes& nodes) {
  std::vector<Change> changes = diff(from, to);
  if (changes.empty() || !std::ranges::all_of(changes, is_of_role)) return changes;
  if (diff(with_real_roles(from, nodes), to).empty()) changes.clear();
  return changes;
}

Members members_of(const meta::Nodes& nodes) {
  Members members;
  for (const auto& [id, n] : nodes) {
    if (n.group != kNoGroup) members[id] = n.group;
  }
  return members;
}

}  // namespace ndb::config
