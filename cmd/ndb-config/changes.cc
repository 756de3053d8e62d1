#include "changes.h"

#include <unistd.h>

#include <cstdio>
#include <set>

#include "base/text.h"
#include "view/json_value.h"
#include "admin/roles.h"
#include "admin/status.h"
#include "os/files.h"
#include "text/json.h"
#include "config/image.h"
#include "config/memory.h"
#include "config/plain_text.h"
#include "config/roles.h"
#include "config/stock_patch.h"
#include "overrides.h"
#include "view/replicas.h"

namespace ndb::cli {

namespace {

constexpr std::size_t kFileBytesMax = limits::kTextBulkBytesMax;  // the limit of one request

Result<std::string> read_input(const std::string& path) {
  if (path != "-") return os::read_file(path, kFileBytesMax);
  std::string text;
  char buffer[65536];
  for (ssize_t n = 0; (n = ::read(STDIN_FILENO, buffer, sizeof buffer)) > 0;) {
    text.append(buffer, static_cast<std::size_t>(n));
    if (text.size() > kFileBytesMax)
      return Failure{Error::os_failed, "standard input exceeds the maximum size of a configuration"};
  }
  return text;
}

// Takes the parameters out of the plan that running nodes do not follow now.
Overrides leave_out_overridden(Tool& tool, const ApplyOptions& options, const Comparison& c,
                               config::RestartPlan* plan) {
  std::vector<config::Change> changes = c.changes;
  std::erase_if(changes, [&](const config::Change& change) { return options.released.contains(change.parameter); });
  const auto read = read_overrides(tool, changes);
  if (!read) tool.note("warning: cannot tell whether live values override the change: " + read.failure().sentence());
  Overrides found = read ? *read : Overrides{};
  for (const std::string& name : plan->online) {
    if (options.nodes_keep_values && config::can_be_live(name)) found.kept.insert(name);
  }
  // These two only act through DataMemory.
  const auto stays = [&](const std::string& name) {
    const std::string acting = name == config::kTotalMemory || name == config::kAutomaticMemory ? "DataMemory" : name;
    return found.kept.contains(acting) || found.live.contains(acting);
  };
  std::erase_if(plan->online, stays);
  return found;
}

void write_overrides(text::Json& j, const Overrides& overrides) {
  j.member("nodes_keep_values", !overrides.kept.empty()).name("overridden").array();
  for (const auto& [name, nodes] : overrides.live) {
    j.object().member("parameter", name).name("nodes").array();
    for (const NodeId id : nodes) j.value(id);
    j.end_array().end_object();
  }
  j.end_array();
}

void print_overrides(const Overrides& overrides) {
  if (!overrides.kept.empty()) print_line("running nodes keep their values until 'ndb-mgm rolling-restart --pending'");
  for (const auto& [name, nodes] : overrides.live) {
    print_line(fmt::format("a live value overrides {0} on {1} {2}; 'ndb-config set --live {0}=' withdraws it", name,
                           nodes.size() == 1 ? "node" : "nodes", join_ids(nodes, ", ")));
  }
}

// Nothing, unless `stored` is the present generation of a cluster of ours.
config::Reserve read_reserve(Tool& tool, const StoredConfig& stored) {
  if (stored.stock()) return {};
  const auto status = read_status(tool);
  if (!status || status->generation != stored.generation) return {};
  std::set<NodeId> ids;
  for (const NodeStatus& n : status->nodes) {
    if (n.disabled) ids.insert(n.id);
  }
  return ids;
}

bool warns_of_reserve(const config::Config& config, const std::vector<config::Problem>& problems) {
  return std::ranges::any_of(config.nodes, [&](const config::Node& n) {
    return std::ranges::count(problems, config::groupless_reserve_warning(n.id), &config::Problem::text) != 0;
  });
}

std::string plan_json(const config::RestartPlan& plan) {
  text::Json j;
  j.object().member("restart", config::restart_name(plan.worst)).name("steps").array();
  for (const config::RestartStep& s : plan.steps) {
    j.object().name("nodes").array();
    for (NodeId id : s.nodes) j.value(id);
    j.end_array().member("restart", config::restart_name(s.restart)).name("parameters").array();
    for (const std::string& p : s.parameters) j.value(p);
    j.end_array().end_object();
  }
  j.end_array().name("online").array();
  for (const std::string& p : plan.online) j.value(p);
  return j.end_array().end_object().text();
}

void write_problems(text::Json& j, const std::vector<config::Problem>& problems) {
  j.name("problems").array();
  for (const config::Problem& p : problems) {
    j.object().member("line", p.line).member("severity", p.severity == config::Severity::error ? "error" : "warning");
    j.member("text", p.text).end_object();
  }
  j.end_array();
}

// Of the removed data nodes, those that are down and in no node group.
std::set<NodeId> removable_nodes(Tool& tool, const std::vector<config::Change>& changes) {
  std::set<NodeId> ids;
  for (const config::Change& c : changes) {
    const bool node = c.parameter.empty() && c.section == config::Kind::ndbd && c.kind == config::ChangeKind::removed;
    if (node) ids.insert(c.nodes.begin(), c.nodes.end());
  }
  if (ids.empty()) return ids;
  auto status = read_status(tool);
  if (!status) return {};
  const auto inferred = [](const NodeStatus& n) { return n.group && !n.serves(); };  // see infer_stock_groups()
  if (status->stock && (!status->started || std::ranges::any_of(status->nodes, inferred))) return {};
  std::erase_if(ids, [&](NodeId id) {
    const NodeStatus* n = status->node(id);
    return n == nullptr || n->connected || n->group || (n->state != "down" && !n->disabled);
  });
  return ids;
}

// What brings the node groups to a changed NoOfReplicas.
std::vector<std::string> steps_to_replicas(Tool& tool, const config::Config& from, const config::Config& to) {
  if (config::replicas(from) == config::replicas(to)) return {};
  auto status = read_status(tool);
  if (!status) return {};
  status->replicas = config::replicas(to);
  std::erase_if(status->nodes, [&](const NodeStatus& n) { return to.find(n.id) == nullptr; });
  std::map<NodeId, GroupId> wishes;
  for (const config::Node& n : to.nodes) {
    if (n.kind != config::Kind::ndbd) continue;
    if (n.written.contains("NodeGroup")) wishes[n.id] = n.group;
    if (status->node(n.id) != nullptr) continue;
    NodeStatus& added = status->nodes.emplace_back();
    added.id = n.id;
    added.type = "data";
    added.host = config::effective(to, n, "HostName");
    added.disabled = config::in_reserve(to, n);
  }
  return view::replica_steps(*status, wishes);
}

std::string steps_text(const Comparison& c) {
  std::string text = c.replica_steps.empty() ? "" : "these steps give every node group NoOfReplicas members:\n";
  for (const std::string& step : c.replica_steps) text += "  " + step + "\n";
  return text;
}

void write_steps(text::Json& j, const Comparison& c) {
  j.name("replica_steps").array();
  for (const std::string& step : c.replica_steps) j.value(step);
  j.end_array();
}

}  // namespace

void print_problems(const Tool& tool, const std::string& source, const std::vector<config::Problem>& problems) {
  for (const config::Problem& p : problems) tool.note(source + ": " + config::problem_line(p));
}

// A file groups the nodes by their ids, but the cluster may have traded members.
static void drop_warnings_of_layout(Tool& tool, const config::Config& next, std::vector<config::Problem>& problems) {
  const auto is_of_layout = [](const config::Problem& p) { return p.text.find("the loss of ") != std::string::npos; };
  if (std::ranges::none_of(problems, is_of_layout)) return;
  const auto present = read_config(tool);
  if (!present) return;
  const meta::Nodes roles = read_roles(tool, *present);
  const auto is_new = [&](const config::Node& n) { return n.kind == config::Kind::ndbd && !roles.contains(n.id); };
  if (std::ranges::any_of(next.nodes, is_new)) return;
  const config::ParseResult real = config::parse_running(config::print_ini(config::with_real_roles(next, roles)));
  if (std::ranges::none_of(real.problems, is_of_layout)) std::erase_if(problems, is_of_layout);
}

void drop_outdated_warnings(Tool& tool, const config::Config& next, std::vector<config::Problem>& problems) {
  drop_warnings_of_layout(tool, next, problems);
  if (!warns_of_reserve(next, problems)) return;
  if (const auto present = read_config(tool))
    config::drop_warnings_of_enabled(present->config, read_reserve(tool, *present), problems);
}

void print_refused(const Tool& tool, const std::string& source) {
  auto report = JsonValue::parse(tool.last_reply().bulk);
  if (!report) return;
  for (const JsonValue& p : (*report)["problems"].items) {
    tool.note(source + ": " +
              config::problem_line({static_cast<int>(p["line"].number()),
                                    p["severity"].text == "error" ? config::Severity::error : config::Severity::warning,
                                    p["text"].text}));
  }
}

Result<FileConfig> read_config_file(Tool& tool, const std::string& path, bool for_cluster) {
  auto text = read_input(path);
  if (!text) return text.failure();
  FileConfig f;
  f.source = path == "-" ? "standard input" : path;
  text = config::plain_text(*text);
  if (!text) return Failure{text.error(), f.source + ": " + text.failure().sentence()};
  f.text = std::move(*text);
  config::ParseResult parsed = config::parse_any(f.text);
  if (for_cluster && std::ranges::any_of(parsed.problems, &config::Problem::of_group_size)) {
    if (const auto present = read_config(tool)) {
      f.text = config::with_exchanged_roles(f.text, read_roles(tool, *present));
      parsed = config::parse_any(f.text);
      if (config::changes_replicas(present->config, parsed.config)) config::forgive_group_sizes(parsed.problems);
    }
  }
  f.ok = parsed.ok();
  f.config = std::move(parsed.config);
  f.problems = std::move(parsed.problems);
  const auto unused = [](const config::Problem& p) { return p.text.ends_with("not used here"); };
  if (for_cluster && std::ranges::any_of(f.problems, unused) && tool.is_stock()) std::erase_if(f.problems, unused);
  if (for_cluster) drop_outdated_warnings(tool, f.config, f.problems);
  print_problems(tool, f.source, f.problems);
  return f;
}

Comparison compare(Tool& tool, const StoredConfig& from, const config::Config& to, bool stock) {
  config::Config named = from.config;
  if (!from.name.empty()) named.system["Name"] = from.name;
  Comparison c;
  c.changes = config::diff(named, to);
  const bool changes_roles = std::ranges::any_of(c.changes, config::is_of_role);
  const meta::Nodes roles = changes_roles ? read_roles(tool, from) : meta::Nodes();
  if (changes_roles) c.changes = config::diff_in_cluster(named, to, roles);
  const bool moves = std::ranges::any_of(
      c.changes, [](const config::Change& x) { return x.parameter == "HostName" || x.parameter == "ServerPort"; });
  const config::Reserve reserve = moves ? read_reserve(tool, from) : config::Reserve();
  if (!c.changes.empty())
    c.problems = config::check_change(named, to, removable_nodes(tool, c.changes), reserve, config::members_of(roles));
  if (stock) {
    if (std::ranges::any_of(to.nodes, [&](const config::Node& n) { return config::total_memory(to, n) != 0; }))
      tool.note("warning: TotalMemoryConfig is ignored: the server has to read it from its own file");
    const std::uint64_t version = config::to_number(tool.ask("get version").value_or().value("id"));
    std::ranges::copy(config::check_stock_change(c.changes, version), std::back_inserter(c.problems));
  }
  for (config::Change& change : c.changes) {
    change.used = change.used || stock;
    if (stock && change.restart == config::Restart::online)
      change.restart = config::Restart::node;  // it applies nothing online
  }
  c.plan = config::restart_plan(c.changes, to, stock);
  if (!stock) c.replica_steps = steps_to_replicas(tool, named, to);
  for (const config::RestartStep& step : c.plan.steps) {
    if (!stock && to.find(step.nodes[0])->kind == config::Kind::ndb_mgmd) c.servers.push_back(step.nodes[0]);
  }
  return c;
}

void print_comparison(const Tool& tool, const Comparison& c, const std::string& from, const std::string& to) {
  if (tool.json()) {
    text::Json j;
    j.object().member("format_version", 1).member("changed", false).member("differs", !c.changes.empty());
    j.member("from", from).member("to", to);
    j.name("difference").raw(config::diff_json(c.changes)).name("plan").raw(plan_json(c.plan));
    write_steps(j, c);
    write_problems(j, c.problems);
    print_line(j.end_object().text());
    return;
  }
  if (c.changes.empty()) {
    print_line("no difference between " + from + " and " + to);
    return;
  }
  print(config::diff_text(c.changes) + "\n" + config::plan_text(c.plan) + steps_text(c));
}

void ApplyOptions::declare(Options& o) {
  o.flag("--dry-run", &dry_run, "check and report what would happen; change nothing");
  o.number("--if-generation", &if_generation, "refuse (exit 6) unless this is the present generation", "N");
  o.text("-m,--message", &message, "the reason, for the history", "TEXT");
  o.flag("--accept-warnings", &accept_warnings, "apply the change despite warnings");
}

Failure ApplyOptions::check(const StoredConfig& present) const {
  if (if_generation == 0 || if_generation == present.generation) return {};
  return {Error::generation_moved,
          fmt::format("the configuration is at generation {}, not {}", present.generation, if_generation)};
}

int judge(const Tool& tool, const ApplyOptions& options, const Comparison& c, const std::string& source) {
  print_problems(tool, source, c.problems);
  if (config::has_errors(c.problems))
    return tool.fail({Error::illegal_change, "'" + source + "' cannot become the configuration; nothing was changed"});
  if (c.problems.empty() || options.accept_warnings || options.dry_run) return kExitDone;
  return tool.fail({Error::illegal_change,
                    "'" + source + "' has warnings; nothing was changed; to apply it anyway, use --accept-warnings"});
}

int report_applied(Tool& tool, const ApplyOptions& options, const Comparison& c, std::uint64_t generation,
                   bool changed) {
  config::RestartPlan plan = c.plan;
  const Overrides overrides = leave_out_overridden(tool, options, c, &plan);
  if (tool.json()) {
    text::Json j;
    j.object().member("format_version", 1).member("changed", changed).member("dry_run", options.dry_run);
    if (options.dry_run) j.member("would_change", !c.changes.empty());
    j.member("generation", generation).name("difference").raw(config::diff_json(c.changes));
    j.name("plan").raw(plan_json(plan));
    write_overrides(j, overrides);
    write_steps(j, c);
    write_problems(j, c.problems);
    print_line(j.end_object().text());
    return kExitDone;
  }
  if (c.changes.empty()) {
    print_line(fmt::format("nothing to do: the same as generation {}", generation));
    return kExitDone;
  }
  print(config::diff_text(c.changes) + "\n");
  if (options.dry_run) {
    print_line(fmt::format("would become generation {}; then:", generation + 1));
  } else {
    print_line(fmt::format("configuration generation {} is in force; next steps:", generation));
  }
  if (plan.online == c.plan.online || !plan.online.empty() || !plan.steps.empty()) print(config::plan_text(plan));
  print(steps_text(c));
  print_overrides(overrides);
  if (options.dry_run) return kExitDone;
  if (!c.servers.empty())
    tool.note("'ndb-mgm rolling-restart --nodes=" + join_ids(c.servers) + "' restarts the management servers");
  if (c.plan.steps.size() > c.servers.size() && c.plan.worst < config::Restart::system)
    tool.note("'ndb-mgm rolling-restart --pending' restarts the data nodes");
  return kExitDone;
}

int apply_text(Tool& tool, const ApplyOptions& options, const StoredConfig& present, config::Config next,
               const std::string& text, const std::string& source) {
  if (auto f = options.check(present)) return tool.fail(f);
  next.stock = present.stock();
  const Comparison c = compare(tool, present, next, present.stock());
  if (int status = judge(tool, options, c, source); status != kExitDone) return status;
  if (c.changes.empty()) return report_applied(tool, options, c, present.generation, false);
  tool.on_interrupt("the change may have been made; check with 'ndb-config history'");
  if (present.stock()) {
    if (options.dry_run) return report_applied(tool, options, c, present.generation, false);
    const Failure f =
        set_stock_config(tool, present, config::patch_config(present.binary, next), source, options.message);
    return f ? tool.fail(f) : report_applied(tool, options, c, present.generation + 1, true);
  }
  Tool::Keys keys{{"expect_generation", std::to_string(present.generation)},
                  {"message", options.message},
                  {"who", who_am_i()},
                  {"source", source}};
  if (options.accept_warnings || options.dry_run) keys.emplace_back("accept_warnings", "1");
  auto r = tool.change("ndb apply config", keys, admin::ChangeOptions{.dry_run = options.dry_run}, text);
  if (r) {
    const auto report = JsonValue::parse(r->bulk).value_or();
    for (const JsonValue& sentence : report["undone"].items) tool.note("warning: " + sentence.text);
    const std::uint64_t generation =
        options.dry_run ? present.generation : std::strtoull(r->value("generation").c_str(), nullptr, 10);
    return report_applied(tool, options, c, generation, r->value("changed") == "1");
  }
  print_refused(tool, source);
  return tool.fail(r.failure());
}

}  // namespace ndb::cli
