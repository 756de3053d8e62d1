// Requests about the configuration: NDB's binary ones, and our own with texts and history.
#include <algorithm>

#include "base/text.h"
#include "config/diff.h"
#include "config/image.h"
#include "config/intervals.h"
#include "config/memory.h"
#include "config/plain_text.h"
#include "config/roles.h"
#include "config/settings.h"
#include "config/stock_binary.h"
#include "config/undone.h"
#include "mgmt/commands.h"
#include "mgmt/reload.h"

namespace ndb::mgmt {

namespace {

constexpr std::string_view kBinaryType = "ndbconfig/octet-stream";

const meta::Generation* find_generation(const meta::Catalog& c, std::uint64_t number) {
  return c.generation_of(number == 0 ? c.generation : number);
}

// A generation as NDB's programs know it: with its number and the cluster's name.
config::Config binary_source(const meta::Catalog& catalog, const meta::Generation& g) {
  config::Config config = config::config_in(catalog, *g.image);
  config.system["ConfigGenerationNumber"] = std::to_string(g.number);
  config.system["Name"] = g.image->name;
  return config;
}

void write_problems(Json& j, const std::vector<config::Problem>& problems) {
  j.name("problems").array();
  for (const config::Problem& p : problems) {
    j.object().member("line", p.line).member("severity", p.severity == config::Severity::error ? "error" : "warning");
    j.member("text", p.text).end_object();
  }
  j.end_array();
}

std::string report_json(bool changes, std::uint64_t generation, const std::vector<config::Problem>& problems,
                        const std::vector<config::Change>& changed, const std::vector<std::string>& undone) {
  Json j;
  j.object().member("format_version", 1).member("changed", changes).member("generation", generation);
  write_problems(j, problems);
  if (!undone.empty()) {
    j.name("undone").array();
    for (const std::string& sentence : undone) j.value(sentence);
    j.end_array();
  }
  j.member("diff", config::diff_text(changed)).name("difference").raw(config::diff_json(changed));
  return j.end_object().text();
}

// Why these problems prevent the change; ok when they do not.
Failure judge(const std::vector<config::Problem>& problems, bool accept_warnings) {
  auto is_error = [](const config::Problem& p) { return p.severity == config::Severity::error; };
  auto worst = std::find_if(problems.begin(), problems.end(),
                            [&](const config::Problem& p) { return is_error(p) && p.line != 0; });
  if (worst == problems.end()) worst = std::find_if(problems.begin(), problems.end(), is_error);
  const bool error = worst != problems.end();
  if (!error && (accept_warnings || problems.empty())) return {};
  if (!error) worst = problems.begin();
  std::string text = config::problem_line(*worst);
  if (problems.size() > 1) text += fmt::format(" (and {} more)", problems.size() - 1);
  if (!error) text += "; accept the warnings to continue";
  return {Error::illegal_change, std::move(text)};
}

struct NewConfig {
  std::string text;
  std::string source, who, message;
  std::uint64_t expect_generation = 0;  // 0 = any
  bool accept_warnings = false;
  bool sets_goal = true;  // NoOfReplicas may differ from the node groups of the text
};

// Where a data node runs that has reported recently: a second process with its id would displace it.
std::string running_at(const Context& context, std::int64_t node) {
  constexpr Time kLately = 2 * kSecond;
  if (node <= 0 || node > static_cast<std::int64_t>(limits::kNodeIdMax)) return {};
  const auto id = static_cast<NodeId>(node);
  const env::LinkId link = context.peers.link_of(id);
  const control::Leader::Report* report = context.leader.report(id);
  if (link == 0 || report == nullptr || context.now - report->received > kLately) return {};
  return std::string(without_port(context.peers.address_of(link)));
}

// Where a node had its files when it ran last, if the configuration has changed since.
void add_last_path(const Context& context, NodeId id, std::uint64_t generation, Reply* reply) {
  const meta::Catalog& c = newest_catalog(context);
  const meta::Generation* last = c.node(id) == nullptr ? nullptr : c.generation_of(c.node(id)->generation);
  if (last == nullptr || last->image == nullptr || last->number >= generation) return;
  const config::Config config = config::from_image(*last->image).config;
  if (const config::Node* n = config.find(id); n != nullptr && n->kind == config::Kind::ndbd)
    reply->key("last_generation", last->number).key("last_path", config::settings_of(config, *n).file_system_path);
}

// No running node is known to have the rows of this one.
bool last_copy(const Context& context, NodeId node) {
  const meta::Catalog& c = *context.seen;
  if (!context.core.caught_up()) return true;
  const meta::Group* group = c.node(node) == nullptr ? nullptr : c.group(c.node(node)->group);
  return group != nullptr && holds_rows_that_count(c, group->id) &&
         std::ranges::none_of(group->members, [&](NodeId id) {
           return id != node && !running_at(context, id).empty() && c.node(id)->state == meta::NodeState::in_sync &&
                  context.leader.report(id)->last.incarnation == c.node(id)->incarnation;
         });
}

std::set<NodeId> removable_nodes(const Context& context) {
  std::set<NodeId> ids;
  for (const auto& [id, n] : context.seen->nodes) {
    const bool down = n.state == meta::NodeState::down && !connected(context, n);
    if (n.type == meta::NodeType::data && down && n.group == kNoGroup) ids.insert(id);
  }
  return ids;
}

std::set<NodeId> nodes_in_reserve(const meta::Catalog& c) {
  std::set<NodeId> ids;
  for (const auto& [id, n] : c.nodes) {
    if (n.disabled) ids.insert(id);
  }
  return ids;
}

// NDB's binary form has no place for these, so a round trip must not remove them.
void keep_own_parameters(const config::Config& present, config::Config* next) {
  constexpr std::string_view kOwn[] = {config::kTotalMemory, config::kAutomaticMemory, "Spare", "SlowDiskTimeout"};
  for (config::Node& n : next->nodes) {
    const config::Node* before = present.find(n.id);
    if (before == nullptr || n.kind != config::Kind::ndbd) continue;
    for (const std::string_view name : kOwn) {
      std::string value = config::effective(present, *before, name);
      if (value != config::effective(*next, n, name)) n.written[std::string(name)] = std::move(value);
    }
  }
}

// The first start waits for this management server, which has no file of its own.
bool awaits_server(const Context& context, NodeId id) {
  const ServerOptions& o = context.options;
  if (!context.file || o.join || o.alone || context.stored_cluster != 0 || std::ranges::count(o.nowait, id) != 0)
    return false;
  const config::Node* n = context.file->find(id);
  return n != nullptr && n->kind == config::Kind::ndb_mgmd && !config::is_inactive(*context.file, *n);
}

Failure check_replicas(const meta::Catalog& c, const config::Config& present, const config::Config& next) {
  const bool whole = config::has_whole_groups(next);
  if (!whole && (!c.started || !config::changes_replicas(present, next)))
    return {Error::illegal_change,
            fmt::format("each node group needs {} members (NoOfReplicas)", config::replicas(next))};
  return {};
}

// What all ways of changing the configuration share. NDB's requests get only the result, ours the report.
void apply_config(Context& context, Session& s, const Request& r, NewConfig next) {
  const bool ours = r.command->name.starts_with("ndb ");
  auto refuse = [&](const Failure& f, const std::string& report) {
    if (!ours) return context.answer(s, Reply(reply_header(r)).key("result", f.sentence()).done());
    Reply reply(reply_header(r));
    reply.failed(f).key("changed", 0).key("version", context.seen->version).key("generation", context.seen->generation);
    context.answer(s, report.empty() ? reply.done() : reply.done_json(report));
  };
  if (answer_again(context, s, r)) return;
  const meta::StoredConfig* image = context.seen->config();
  if (image == nullptr) return refuse({Error::not_ready, context.core.not_confirmed()}, "");
  if (next.expect_generation != 0 && next.expect_generation != context.seen->generation) {
    return refuse({Error::generation_moved,
                   fmt::format("the configuration is at generation {}, the change was made from generation {}",
                               context.seen->generation, next.expect_generation)},
                  "");
  }
  config::ParseResult parsed = config::parse_any(next.text);
  const config::Config present = config::config_in(*context.seen, *image);
  const bool changes_goal = config::replicas(present) != config::replicas(parsed.config);
  if (config::changes_replicas(present, parsed.config) && (next.sets_goal || !changes_goal))
    config::forgive_group_sizes(parsed.problems);
  std::vector<config::Change> changes;
  std::vector<config::Problem> of_change;  // only their warnings have to be accepted
  if (parsed.ok()) {
    changes = config::diff_in_cluster(present, parsed.config, context.seen->nodes);
    if (!changes.empty()) of_change = check_config_change(context, present, parsed.config);
  }
  std::vector<config::Problem> problems = parsed.problems;
  config::drop_warnings_of_enabled(present, nodes_in_reserve(*context.seen), problems);
  problems.insert(problems.end(), of_change.begin(), of_change.end());
  const bool wanted = !changes.empty();
  const bool is_file = !next.source.starts_with("set ") && r.command->name == "ndb apply config";
  std::vector<std::string> undone;
  if (is_file) undone = config::undone_changes(*context.seen, changes, next.message);
  const std::string report =
      report_json(wanted, context.seen->generation + (wanted ? 1 : 0), problems, changes, undone);
  Failure f = judge(parsed.problems, true);
  if (!f) f = judge(of_change, next.accept_warnings);
  if (f) return refuse(f, report);
  if (!wanted && !r.has("request")) {
    if (!ours) return context.answer(s, Reply(reply_header(r)).ok().done());
    Reply reply(reply_header(r));
    reply.ok().key("changed", 0).key("version", context.seen->version).key("generation", context.seen->generation);
    return context.answer(
        s, reply.key("text", fmt::format("the configuration is the same as generation {}", context.seen->generation))
               .done_json(report));
  }
  meta::ChangeConfig change_config;
  change_config.expect_generation = context.seen->generation;
  auto text = wanted ? std::move(next.text) : image->text;
  const config::Config& config = wanted ? parsed.config : present;
  auto made = std::make_shared<meta::StoredConfig>(config::to_image(config, std::move(text), context.seen->name));
  change_config.generation = {0, context.now_s(), next.who, next.source, next.message, std::move(made)};
  change(context, s, r, std::move(change_config), ours ? report : std::string{});
}

}  // namespace

const meta::Catalog& newest_catalog(const Context& context) {
  const bool stored = context.stored_catalog && context.stored_catalog->version > context.seen->version;
  return stored ? *context.stored_catalog : *context.seen;
}

std::vector<config::Problem> check_config_change(const Context& context, const config::Config& present,
                                                 const config::Config& next) {
  std::vector<config::Problem> problems =
      config::check_change(present, next, removable_nodes(context), nodes_in_reserve(*context.seen),
                           config::members_of(context.seen->nodes));
  const auto times_disk = [&](const config::Node& n) {
    const config::Values stated = config::effective_values(next, n, [](const config::Parameter&) { return false; });
    return stated.contains("SlowDiskTimeout");
  };
  if (const Failure f = level_needed(*context.seen, wire::kLevelWithSlowDisks);
      f && std::ranges::any_of(next.nodes, times_disk))
    problems.push_back({0, config::Severity::error, "SlowDiskTimeout: " + f.sentence()});
  for (const config::Node& n : next.nodes) {
    const meta::Node* slot = n.kind == config::Kind::ndbd ? context.seen->node(n.id) : nullptr;
    if (slot == nullptr || slot->type != meta::NodeType::api || !connected(context, *slot)) continue;
    problems.push_back(
        {0, config::Severity::error, fmt::format("a client uses node id {}; give the data node another one", n.id)});
  }
  if (const Failure f = check_replicas(*context.seen, present, next))
    problems.push_back({0, config::Severity::error, f.sentence()});
  // The servers would refuse to start, and a stopped cluster could not take it back.
  const auto requires_tls = [](const config::Config& c) {
    return std::ranges::any_of(c.nodes, [&](const config::Node& n) {
      return (n.kind == config::Kind::ndbd || n.kind == config::Kind::ndb_mgmd) &&
             (config::effective(c, n, "RequireTls") == "1" || config::effective(c, n, "RequireCertificate") == "1");
    });
  };
  if (!context.options.has_certificate && requires_tls(next) && !requires_tls(present)) {
    problems.push_back({0, config::Severity::error,
                        "RequireTls and RequireCertificate need certificates; restart the cluster with them first"});
  }
  // Members close their links to a server that is removed, and the log may still need its vote.
  for (const auto& [id, n] : context.seen->nodes) {
    if (n.type != meta::NodeType::mgm || next.find(id) != nullptr || !connected(context, n)) continue;
    problems.push_back(
        {0, config::Severity::error,
         fmt::format("management server {0} would be removed while it runs: start its successor, if it has "
                     "one, and use 'ndb-mgm stop {0}' first",
                     id)});
  }
  return problems;
}

void get_config(Context& context, Session& s, const Request& r) {
  Reply reply(reply_header(r));
  const auto asker = static_cast<NodeId>(std::clamp<std::int64_t>(r.number("node"), 0, 255));
  std::uint64_t number = 0;
  if (const std::int64_t from = r.number("from_node"); from > 0) {  // what that node runs with
    const meta::Node* n = context.seen->node(static_cast<NodeId>(std::min<std::int64_t>(from, 255)));
    number = n == nullptr ? 0 : n->generation;
    if (number == 0) {
      context.answer(s, reply.key("result", fmt::format("node {} runs with no configuration", from)).done());
      return;
    }
  }
  const meta::Generation* g = find_generation(*context.seen, number);
  const bool known = g != nullptr && g->image != nullptr;
  const bool to_a_server =
      context.file && context.seen->generation == 0 && r.number("nodetype", -1) == 2;  // before the first start
  if (!known && !to_a_server) {
    context.answer(s, reply.key("result", context.core.not_confirmed()).done());
    return;
  }
  const config::Config config = known ? binary_source(*context.seen, *g) : *context.file;
  if (r.command->name == "get config_v2") {
    context.answer(s, reply.ok().done_base64(kBinaryType, config::encode_config_v2(config, asker)));
    return;
  }
  const Result<std::string> old = config::encode_config_v1(config, asker);
  if (old) {
    context.answer(s, reply.ok().done_base64(kBinaryType, *old));
  } else {
    context.answer(s, reply.key("result", old.failure().sentence()).done());
  }
}

void set_config(Context& context, Session& s, const Request& r) {
  auto refuse = [&](std::string text) { context.answer(s, Reply(reply_header(r)).key("result", text).done()); };
  if (r.bad_bulk) return refuse("Illegal config length size " + std::string(r.text("Content-Length")));
  if (r.text("Content-Type") != kBinaryType) {
    return refuse("Unhandled content type '" + std::string(r.text("Content-Type")) + "'");
  }
  if (r.text("Content-Transfer-Encoding") != "base64") {
    return refuse("Unhandled content encoding '" + std::string(r.text("Content-Transfer-Encoding")) + "'");
  }
  std::string bytes;
  if (!base64_decode(r.bulk, &bytes)) return refuse("Failed to decode config");
  Result<config::Config> config = config::decode_config(bytes);
  if (!config) return refuse("Failed to unpack config: " + config.failure().sentence());
  const std::uint64_t generation = config::to_number((*config).system["ConfigGenerationNumber"]);
  if (generation != context.seen->generation) {
    return refuse(fmt::format("Invalid generation in configuration: {}, the present one is {}", generation,
                              context.seen->generation));
  }
  if ((*config).system["Name"] != context.seen->name) {
    return refuse("Invalid configuration name, '" + (*config).system["Name"] + "' is not '" + context.seen->name + "'");
  }
  if (auto primary = (*config).system.find("PrimaryMGMNode");
      primary != (*config).system.end() && config::to_number(primary->second) != 0) {
    return refuse("Invalid primary management server " + primary->second +
                  ": no server of this cluster is the primary one");
  }
  (*config).system.erase("ConfigGenerationNumber");
  if (const meta::StoredConfig* image = context.seen->config())
    keep_own_parameters(config::from_image(*image).config, &*config);
  NewConfig next;
  next.text = config::print_ini(*config);
  next.source = "set config";
  next.who = s.address;
  next.expect_generation = generation;
  next.accept_warnings = true;  // as NDB does
  next.sets_goal = false;       // its programs expect the groups to match
  apply_config(context, s, r, std::move(next));
}

void reload_config(Context& context, Session& s, const Request& r) {
  auto refuse = [&](std::string text) { context.answer(s, Reply(reply_header(r)).key("result", text).done()); };
  const bool my_cnf = r.number("mycnf") != 0;
  std::string name(r.text("config_filename"));
  if (my_cnf && !name.empty()) return refuse("both mycnf and a file name are given");
  if (my_cnf) return refuse("this server does not read my.cnf");
  if (name.empty()) name = context.options.config_source;
  if (name.empty()) return refuse("no file is named, and the server was started without one");
  Result<std::string> text = context.files.read(name);
  if (!text) return refuse(text.failure().sentence());
  NewConfig next;
  text = config::plain_text(*text);
  if (!text) return refuse("'" + name + "': " + text.failure().sentence());
  next.text = context.catalog()->config() == nullptr ? *text : reloaded_text(context, *text);
  next.source = name;
  next.who = s.address;
  next.accept_warnings = true;
  apply_config(context, s, r, std::move(next));
}

bool provisional(const Context& context) {
  const meta::Catalog& c = *context.seen;
  return context.options.gives_way && c.generation != 0 && context.core.caught_up() && !c.started;
}

void ndb_get_config(Context& context, Session& s, const Request& r) {
  const auto number = static_cast<std::uint64_t>(std::max<std::int64_t>(r.number("generation"), 0));
  const meta::Generation* g = find_generation(*context.seen, number);
  if (number == 0 && context.stored_config.number > context.seen->generation && !context.core.caught_up())
    g = &context.stored_config;  // before the log has a leader
  if (g == nullptr && r.number("node") != 0 && context.options.join &&
      context.file) {  // the node finds its files by it
    return context.answer(s, Reply(reply_header(r)).ok().key("provisional", 1).done_text(context.options.config_text));
  }
  if (g == nullptr && context.seen->generation == 0 && awaits_server(context, static_cast<NodeId>(r.number("node"))))
    return context.answer(s, Reply(reply_header(r)).ok().key("first_start", 1).done_text(context.options.config_text));
  if (g == nullptr || g->image == nullptr) {
    const std::string why = context.seen->generation == 0 ? context.core.not_confirmed()
                                                          : fmt::format("no generation {}; the present one is {}",
                                                                        number, context.seen->generation);
    context.complain(s, r, {Error::no_such_generation, why});
    return;
  }
  if (const auto node = static_cast<NodeId>(r.number("node")); node != 0 && context.core.file_is_pending() &&
                                                               context.file->find(node) != nullptr &&
                                                               newest_catalog(context).node(node) == nullptr) {
    return context.complain(
        s, r,
        {Error::not_ready,
         fmt::format(
             "the configuration that adds node {} waits for a leader of the metadata log; start the other data nodes",
             node)});
  }
  const bool is_for_start = number == 0 && r.number("node") != 0;
  if (is_for_start) warn_of_refused_move(context, static_cast<NodeId>(r.number("node")));
  meta::Generation coming;
  if (is_for_start && file_moves_nodes(context)) {
    coming.number = newest_catalog(context).generation + 1;
    coming.image = std::make_shared<meta::StoredConfig>(
        config::to_image(*context.file, context.options.config_text, g->image->name));
    g = &coming;
  }
  Reply reply(reply_header(r));
  reply.ok().key("generation", g->number).key("when_s", g->when_s).key("who", g->who).key("source", g->source);
  reply.key("message", g->message).key("name", g->image->name);
  if (const meta::Catalog& c = newest_catalog(context); c.generation != 0) {  // `ndb enable node` leaves the text alone
    std::string disabled;
    for (const NodeId id : nodes_in_reserve(c)) disabled += fmt::format("{}{}", disabled.empty() ? "" : " ", id);
    reply.key("disabled", disabled.empty() ? "none" : disabled);
  }
  if (const std::string at = running_at(context, r.number("node")); !at.empty()) reply.key("running_at", at);
  if (r.number("node") != 0) {
    if (last_copy(context, static_cast<NodeId>(r.number("node")))) reply.key("last_copy", 1);
    if (const Failure f = check_room_after_initial(context, static_cast<NodeId>(r.number("node"))))
      reply.key("no_room", f.sentence());
    add_last_path(context, static_cast<NodeId>(r.number("node")), g->number, &reply);
    if (context.member.leader_raft_id() == 0) reply.key("no_leader", 1);
    if (provisional(context)) reply.key("provisional", 1);
    reply.key("committed", context.member.committed());
  }
  reply.key("cluster_id", context.seen->cluster_id != 0 ? context.seen->cluster_id : context.stored_cluster);
  const meta::Catalog& newest = newest_catalog(context);
  if (newest.feature_level >= config::kLevelWithShortLeases) reply.key("short_leases", 1);
  if (r.number("effective") == 0) return context.answer(s, reply.done_text(g->image->text));
  context.answer(s, reply.done_text(config::effective_text(config::config_in(newest, *g->image), g->image->name)));
}

void ndb_config_history(Context& context, Session& s, const Request& r) {
  const auto limit = static_cast<std::size_t>(std::max<std::int64_t>(r.number("limit", 20), 0));
  context.answer(s, Reply(reply_header(r))
                        .ok()
                        .key("generation", newest_catalog(context).generation)
                        .done_json(history_json(newest_catalog(context), limit)));
}

void ndb_apply_config(Context& context, Session& s, const Request& r) {
  if (r.bad_bulk) {
    context.complain(s, r,
                     {Error::illegal_change,
                      fmt::format("the configuration is empty or longer than {} bytes", limits::kTextBulkBytesMax)});
    return;
  }
  NewConfig next;
  next.text = r.bulk;
  next.source = r.text("source");
  next.who = r.text("who", s.address);
  next.message = r.text("message");
  next.expect_generation = static_cast<std::uint64_t>(std::max<std::int64_t>(r.number("expect_generation"), 0));
  next.accept_warnings = r.number("accept_warnings") != 0;
  apply_config(context, s, r, std::move(next));
}

void ndb_rollback_config(Context& context, Session& s, const Request& r) {
  const auto number = static_cast<std::uint64_t>(std::max<std::int64_t>(r.number("generation"), 0));
  const meta::Generation* g = number == 0 ? nullptr : find_generation(*context.seen, number);
  if (g == nullptr || g->image == nullptr) {
    context.complain(s, r,
                     {Error::no_such_generation,
                      fmt::format("no generation {}; the present one is {}", number, context.seen->generation)});
    return;
  }
  NewConfig next;
  next.text = g->image->text;
  next.source = fmt::format("rollback {}", number);
  next.who = r.text("who", s.address);
  next.message = r.text("message");
  next.expect_generation = static_cast<std::uint64_t>(std::max<std::int64_t>(r.number("expect_generation"), 0));
  next.accept_warnings = true;  // the caller has judged them
  apply_config(context, s, r, std::move(next));
}

}  // namespace ndb::mgmt
