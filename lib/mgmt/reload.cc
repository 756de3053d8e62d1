#include "mgmt/reload.h"

#include <algorithm>

#include "base/text.h"
#include "config/image.h"
#include "config/roles.h"
#include "config/undone.h"
#include "mgmt/commands.h"
#include "mgmt/node_room.h"

namespace ndb::mgmt {

namespace {

// With this as its next generation, unless the log would refuse it.
Result<meta::Catalog> reconfigured(meta::Catalog catalog, const config::Config& next, const std::string& text) {
  meta::ChangeConfig change;
  change.expect_generation = catalog.generation;
  change.generation.image = std::make_shared<meta::StoredConfig>(config::to_image(next, text, catalog.name));
  const meta::CommandResult result = meta::apply(&catalog, catalog.version + 1, {{}, 0, std::move(change)});
  if (result.error != Error::ok) return {result.error, result.text};
  return catalog;
}

// Empty: the node can do with less.
std::string why_memory_stays(const Context& context, const meta::Catalog& after, const config::Change& change) {
  const NodeId node = change.nodes.front();
  const meta::Group* group = after.group(after.node(node)->group);
  if (group == nullptr || !holds_fragments(after, group->id)) return {};
  const auto reports = last_reports(context);
  const auto tells_of_rows = [&](NodeId id) {
    if (!reports.contains(id) || after.node(id)->state != meta::NodeState::in_sync) return false;
    return reports.at(id)->incarnation == after.node(id)->incarnation;
  };
  if (std::ranges::any_of(group->members, tells_of_rows)) return check_room_for_rows(after, *group, node, reports).text;
  const meta::Generation* rise = config::generation_undone(*context.catalog(), change);
  if (rise == nullptr) return {};
  return fmt::format("generation {} has raised it, and its rows may need that", rise->number);
}

void warn_of_file(const Context& context, const std::string& sentence) {
  const std::string text = "the configuration file: " + sentence;
  context.out->log(env::Severity::warning, text);
  context.log.add(env::Severity::warning, kStartup, context.options.node, text);
}

bool moves_a_node(const config::Change& change) {
  static const std::set<std::string_view> kPlaces{
      "HostName",       "ServerPort",    "PortNumber",       "DataDir",
      "FileSystemPath", "BackupDataDir", "FileSystemPathDD", "FileSystemPathDataFiles"};
  return change.section != config::Kind::api && kPlaces.contains(change.parameter);
}

bool file_has_moves(const Context& context) {
  const meta::Catalog& catalog = newest_catalog(context);
  if (!context.file || !context.core.file_is_pending() || catalog.config() == nullptr) return false;
  return std::ranges::any_of(config::diff(config::from_image(*catalog.config()).config, *context.file), moves_a_node);
}

Failure check_as_next_generation(const Context& context, const config::Config& file) {
  const meta::Catalog& catalog = newest_catalog(context);
  const config::Config present = config::from_image(*catalog.config()).config;
  for (const config::Problem& problem :
       config::check_change(present, file, {}, {}, config::members_of(catalog.nodes))) {
    if (problem.severity == config::Severity::error) return {Error::illegal_change, problem.text};
  }
  return reconfigured(catalog, file, context.options.config_text).failure();
}

}  // namespace

bool lowers_memory(const config::Change& change) {
  if (change.parameter != "DataMemory" || change.kind != config::ChangeKind::changed) return false;
  return config::to_number(change.new_value) < config::to_number(change.old_value);
}

std::string reloaded_text(const Context& context, const std::string& text) {
  const auto catalog = context.catalog();
  config::ParseResult file = config::parse_running(text);
  if (!file.ok()) return text;
  const Result<meta::Catalog> after = reconfigured(*catalog, file.config, text);
  if (!after) return text;
  const config::Config present = config::from_image(*catalog->config()).config;
  std::vector<config::Change> applied;
  bool keeps_memory = false;
  for (config::Change& change : config::diff_in_cluster(present, file.config, catalog->nodes)) {
    const std::string why = lowers_memory(change) ? why_memory_stays(context, *after, change) : "";
    if (why.empty()) {
      applied.push_back(std::move(change));
      continue;
    }
    warn_of_file(context, fmt::format("node {} keeps its DataMemory, because {}", change.nodes.front(), why));
    file.config.find(change.nodes.front())->written["DataMemory"] = change.old_value;
    keeps_memory = true;
  }
  for (const std::string& sentence : config::undone_changes(*catalog, applied)) warn_of_file(context, sentence);
  return keeps_memory ? config::print_ini(file.config) : text;
}

bool file_moves_nodes(const Context& context) {
  if (!context.file || !file_has_moves(context)) return false;
  return !check_as_next_generation(context, *context.file);
}

void warn_of_refused_move(const Context& context, NodeId node) {
  if (!context.file || !file_has_moves(context)) return;
  const Failure refusal = check_as_next_generation(context, *context.file);
  if (!refusal) return;
  warn_of_file(context, fmt::format("node {} starts without it, because it is not an allowed change: {}; edit the "
                                    "output of 'ndb-config --print-config-ini' instead",
                                    node, refusal.text));
}

}  // namespace ndb::mgmt
