#include "admin/converge/configuring.h"

#include "admin/roles.h"
#include "base/text.h"
#include "config/roles.h"
#include "config/stock_patch.h"

namespace ndb::admin::converge {

namespace {

using config::Kind;

void put_section(config::Config* config, config::Node node) {
  std::erase_if(config->nodes, [&](const config::Node& n) { return n.id == node.id; });
  const auto place = std::ranges::upper_bound(config->nodes, node.id, {}, &config::Node::id);
  config->nodes.insert(place, std::move(node));
}

// A node keeps its values to the end: less memory, for one, is meant for those that stay.
config::Node section_of_leaving(const State& state, NodeId id) {
  config::Node node = *state.config.find(id);
  if (const auto defaults = state.config.defaults.find(node.kind); defaults != state.config.defaults.end())
    node.written.insert(defaults->second.begin(), defaults->second.end());
  if (node.kind != Kind::ndbd) return node;
  std::erase_if(node.written, [](const auto& value) { return config::one_for_all_nodes(value.first); });
  node.written["NodeGroup"] = std::to_string(kNoGroup);
  return node;
}

config::Config with_leaving_nodes(const File& file, const State& state) {
  config::Config next = file.config;
  bool displaces_api_node = false;
  for (const NodeId id : leaving_nodes(file, state)) {
    if (file.config.find(id) != nullptr) displaces_api_node = true;
    put_section(&next, section_of_leaving(state, id));
    if (next.find(id)->kind == Kind::ndbd)
      next.find(id)->written["NoOfReplicas"] = std::to_string(config::replicas(file.config));
  }
  if (!displaces_api_node) return next;
  // [mysqld] sections without a NodeId move up only when those nodes are gone.
  for (const config::Node& n : state.config.nodes) {
    if (n.kind == Kind::api && next.find(n.id) == nullptr) put_section(&next, n);
  }
  return next;
}

// NDB's groups stay as they are written. Ours may be stated only once they are real.
void withhold_groups(config::Config* next, const State& state) {
  std::map<NodeId, GroupId> groups;
  for (config::Node& n : next->nodes) {
    const config::Node* before = state.config.find(n.id);
    if (n.kind != Kind::ndbd || before == nullptr || before->kind != Kind::ndbd) continue;
    if (next->stock) {
      n.written.erase("NodeGroup");
      if (const auto kept = config::written_group(state.config, *before)) groups[n.id] = *kept;
      continue;
    }
    const auto stated = config::written_group(*next, n);
    if (!stated || config::in_reserve(state.config, *before)) continue;
    if (stated != state.status.node(n.id)->group && *stated != before->group) groups[n.id] = kNoGroup;
  }
  config::write_groups(next, groups);
}

// A text cannot tell that a node with NodeGroup=65536 completes a group, and would be refused for its vacancy.
void leave_partial_groups_open(config::Config* next) {
  for (std::size_t round = 0; round < next->nodes.size() && !config::has_whole_groups(*next); round++) {
    std::map<NodeId, GroupId> open;
    for (const config::Node& n : next->nodes) {
      if (n.group == kNoGroup || config::in_reserve(*next, n)) continue;
      if (std::ranges::count(next->nodes, n.group, &config::Node::group) < config::replicas(*next))
        open[n.id] = kNoGroup;
    }
    config::write_groups(next, open);
  }
}

std::string applicable_text(config::Config* next, const File& file, const State& state) {
  withhold_groups(next, state);
  if (!config::changes_replicas(state.config, *next)) leave_partial_groups_open(next);
  return file.exchanged.empty() && *next == file.config ? file.text : config::print_ini(*next);
}

// What only its operator can do to a server: it would not find its way back from a restart.
Failure check_running_server(const config::Change& change, const config::Config& next, const ClusterStatus& status) {
  if (change.section != Kind::ndbd && change.section != Kind::ndb_mgmd) return {};
  const NodeStatus* node = status.node(change.nodes.front());
  if (node == nullptr || !node->linked()) return {};
  const std::string& name = change.parameter;
  bool must_stop = node->data() ? name == "HostName" : moves_server(name);
  if (name == "Disabled" || name == "NodeActive") must_stop = config::in_reserve(next, *next.find(node->id));
  if (!must_stop) return {};
  return {Error::illegal_change,
          fmt::format("{} of node {} cannot change while it runs; stop it first", name, node->id)};
}

Failure check_changes(const std::vector<config::Change>& changes, const config::Config& next, const State& state) {
  auto problems = config::check_change(state.config, next, {}, {}, config::members_of(roles_in(state.status)));
  if (next.stock) {
    const std::uint64_t version = std::ranges::max(state.status.nodes, {}, &NodeStatus::ndb_version).ndb_version;
    std::ranges::copy(config::check_stock_change(changes, version), std::back_inserter(problems));
  }
  for (const config::Problem& problem : problems) {
    // The other warnings ask for steps that the plan takes.
    if (problem.severity == config::Severity::error || problem.text.starts_with("HeartbeatInterval"))
      return {Error::illegal_change, problem.text};
  }
  for (const config::Change& change : changes) {
    if (Failure f = check_running_server(change, next, state.status)) return f;
    if (change.parameter == "NoOfReplicas" && state.status.stock) return stock_failure("a change of NoOfReplicas");
  }
  return {};
}

std::string subject_of(const config::Change& change) {
  if (change.parameter.empty()) {
    return fmt::format("{} [{}]", change.kind == config::ChangeKind::added ? "a new" : "a removed",
                       config::kind_name(change.section));
  }
  const config::Parameter* parameter = config::find_parameter(change.section, change.parameter);
  const auto shown = [&](const std::string& value) -> std::string {
    if (value.empty()) return "no value";
    return parameter == nullptr ? value : config::show_value(*parameter, value);
  };
  return fmt::format("{} from {} to {}", change.parameter, shown(change.old_value), shown(change.new_value));
}

std::string difference_in_words(const std::vector<config::Change>& changes) {
  std::map<std::string, std::vector<NodeId>> subjects;
  for (const config::Change& change : changes)
    std::ranges::copy(change.nodes, std::back_inserter(subjects[subject_of(change)]));
  std::string words;
  for (const auto& [subject, nodes] : subjects) {
    words += words.empty() ? "the configuration differs: " : ", ";
    words += nodes.empty() ? subject : fmt::format("{} ({})", subject, node_list(nodes));
  }
  return words;
}

}  // namespace

Result<File> read_file_for(const State& state, std::string text) {
  config::ParseResult parsed = config::parse_running(text);
  for (const config::Problem& problem : parsed.problems) {
    if (problem.severity == config::Severity::error) return {Error::illegal_change, config::problem_line(problem)};
  }
  File file{std::move(text), std::move(parsed.config)};
  file.config.stock = state.config.stock;
  const bool has_spare =
      std::ranges::any_of(file.config.nodes, [&](const auto& n) { return config::is_spare(file.config, n); });
  if (has_spare && state.status.stock) return stock_failure("Spare");
  file.exchanged = config::exchange_roles(&file.config, roles_in(state.status));
  return file;
}

std::vector<NodeId> leaving_nodes(const File& file, const State& state) {
  std::vector<NodeId> leaving;
  const bool ids_can_shift = !state.status.stock;
  for (const config::Node& n : state.config.nodes) {
    if (n.kind == Kind::api) continue;
    const config::Node* wanted = file.config.find(n.id);
    const bool may_become_api = ids_can_shift && n.kind == Kind::ndbd;
    if (wanted == nullptr || (may_become_api && wanted->kind == Kind::api)) leaving.push_back(n.id);
  }
  return leaving;
}

Result<std::optional<Step>> first_configuration(const File& file, const State& state) {
  config::Config next = with_leaving_nodes(file, state);
  Step step{.action = Action::configure, .text = applicable_text(&next, file, state)};
  config::Config present = state.config;
  config::exchange_roles(&present, roles_in(state.status));
  std::vector<config::Change> changes = config::diff(present, next);
  std::erase_if(changes, [](const config::Change& change) { return change.parameter == "NodeGroup"; });
  const std::vector<NodeId> leaving = leaving_nodes(file, state);
  std::erase_if(changes, [&](const config::Change& change) {
    return config::is_of_role(change) && std::ranges::count(leaving, change.nodes.front()) != 0;
  });
  if (changes.empty()) return std::optional<Step>();
  // Else `apply` would make no generation, and the step would be due for ever.
  if (config::diff_in_cluster(state.config, next, roles_in(state.status)).empty()) return std::optional<Step>();
  if (const Failure f = read_file_for(state, step.text).failure())
    return {f.error, "the file conflicts with the nodes that leave: " + f.text};
  if (Failure f = check_changes(changes, next, state)) return f;
  for (const config::RestartStep& restart : config::restart_plan(changes, next, next.stock).steps) {
    if (restart.restart >= config::Restart::system)
      return {Error::illegal_change, "the change requires a stop of the whole cluster; see 'ndb-config diff'"};
    const NodeStatus* server = state.status.node(restart.nodes.front());
    if (server != nullptr && server->type == "mgm" && server->connected) step.nodes.push_back(server->id);
  }
  step.reason = difference_in_words(changes);
  return std::optional(std::move(step));
}

std::string last_configuration(const File& file, const State& state) {
  config::Config next = file.config;
  return applicable_text(&next, file, state);
}

}  // namespace ndb::admin::converge
