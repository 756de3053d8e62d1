// Single parameters. The present configuration is written out again with the change, which drops the comments of its
// text; the previous generation still has them.
#include "base/text.h"
#include "changes.h"
#include <algorithm>
#include <map>
#include <set>

#include "admin/status.h"
#include "commands.h"
#include "config/image.h"
#include "text/json.h"

namespace ndb::cli {
namespace {

// The format in which parse_any() reads the text.
struct Set final : Command {
  using Sections = std::map<config::Kind, std::vector<NodeId>>;  // without nodes: the defaults
  std::vector<std::string> assignments, nodes;
  std::string section;
  bool live = false, stored = false;
  ApplyOptions options;

  void declare(Options& o) override {
    o.list("assignments", &assignments, "parameter=value; an empty value removes it", "NAME=VALUE", true);
    o.list("--nodes", &nodes, "change the sections of these nodes instead of the defaults", "ID,ID...");
    o.text("--section", &section, "the section, if several have the parameter: ndbd, ndb_mgmd, mysqld, tcp, system",
           "NAME");
    o.flag("--live", &live, "change running nodes until their next start; the configuration only with --stored");
    o.flag("--stored", &stored,
           "change the configuration; without --live, running nodes keep their values until they restart");
    options.declare(o);
  }

  int run(Tool& tool) override {
    auto ids = parse_node_ids(nodes);
    if (!ids) return tool.fail(ids.failure());
    auto present = read_config(tool);
    if (!present) return tool.fail(present.failure());
    config::Config next = present->config;
    for (const std::string& a : assignments) {
      const std::size_t equal = a.find('=');
      if (equal == std::string::npos || equal == 0) return tool.usage("'" + a + "' is not NAME=VALUE");
      const std::string name = a.substr(0, equal);
      const std::string value = a.substr(equal + 1);
      Sections sections;
      std::string why;
      if (!find_sections(*present, *ids, name, &sections, &why)) return tool.usage(why);
      for (const auto& [kind, of_kind] : sections) {
        auto problems = config::set_parameter(next, kind, of_kind, name,
                                              value.empty() ? std::nullopt : std::optional<std::string_view>(value));
        drop_outdated_warnings(tool, next, problems);
        print_problems(tool, "'" + a + "'", problems);
        if (config::has_errors(problems))
          return tool.fail({Error::illegal_change, "'" + a + "' is not possible; nothing was changed"});
        if (ids->empty() && !live && !present->stock()) {
          if (auto f = look_at_own_values(tool, next, kind, name); f) return tool.fail(f);
        }
      }
    }
    if (Failure f = options.check(*present)) return tool.fail(f);
    if (live && !stored) return set_live(tool, *present);
    std::vector<Held> held;
    if (stored && !live && !options.dry_run) {
      if (auto f = hold(tool, *present, next, &held)) {
        let_go(tool, held);
        return tool.fail(f);
      }
    }
    options.nodes_keep_values = stored && !live;
    if (!options.nodes_keep_values) options.released = live_parameters();
    std::string source = "set";
    for (const std::string& a : assignments) source += " " + a;
    const int status = apply_text(tool, options, *present, next, admin::next_text(*present, next), source);
    if (status == kExitDone && !options.dry_run && !present->stock()) release(tool, *ids);
    if (status == kExitDone || status == kExitUnknown) return status;
    let_go(tool, held);
    return status;
  }

 private:
  // A default does not apply to nodes with a value of their own: print a note, and refuse when it applies to no node.
  static Failure look_at_own_values(const Tool& tool, const config::Config& next, config::Kind kind,
                                    const std::string& name) {
    const config::Parameter* p = config::find_parameter(kind, name);
    std::vector<NodeId> own;
    bool reaches = false;
    for (const config::Node& n : next.nodes) {
      if (n.kind != kind) continue;
      if (n.written.count(std::string(p->name)) != 0)
        own.push_back(n.id);
      else
        reaches = true;
    }
    if (own.empty()) return {};
    const std::string who = "nodes " + join_ids(own, ", ") + " have a value of their own";
    if (!reaches) {
      return {Error::illegal_change, "all " + who + " for '" + std::string(p->name) +
                                         "', so a default changes nothing; name them with --nodes"};
    }
    tool.note(who + " for '" + std::string(p->name) + "', which stays; name them with --nodes to change it");
    return {};
  }

  struct Held {
    std::string nodes, name;
  };

  static void let_go(Tool& tool, const std::vector<Held>& held) {
    for (const Held& h : held) tool.ask("ndb set live", {{"nodes", h.nodes}, {"name", h.name}, {"keep", "1"}});
  }

  // Makes running nodes keep their present values of parameters that would otherwise change at once.
  static Failure hold(Tool& tool, const StoredConfig& present, const config::Config& next, std::vector<Held>* held) {
    auto status = read_fresh_status(tool);
    if (!status) return status.failure();
    if (status->stock) return {};  // apply_text() refuses
    std::set<std::string> at_once;
    for (const config::Change& c : config::diff(present.config, next)) {
      if (c.section != config::Kind::ndbd || c.parameter.empty() || c.restart != config::Restart::online || !c.used)
        continue;
      if (!config::can_be_live(c.parameter)) {
        if (at_once.insert(c.parameter).second) {
          tool.note("'" + c.parameter + "' has no value of its own in running nodes: it applies once it is stored");
        }
        continue;
      }
      const NodeStatus* n = status->node(c.nodes[0]);
      if (n == nullptr || !n->connected || n->keeps(c.parameter)) continue;
      const bool one = config::one_for_all_nodes(c.parameter);
      const bool told = std::any_of(held->begin(), held->end(), [&](const Held& h) { return h.name == c.parameter; });
      if (one && told) continue;
      const std::string who = one ? "all" : std::to_string(n->id);
      auto r = tool.order("ndb set live",
                          {{"nodes", who},
                           {"name", c.parameter},
                           {"keep", "1"},
                           {"value", config::effective(present.config, *present.config.find(n->id), c.parameter)}});
      if (!r) return r.failure();
      held->push_back({who, c.parameter});
    }
    return {};
  }

  // Those of the assigned parameters that can have a live value.
  std::set<std::string> live_parameters() const {
    std::set<std::string> names;
    for (const std::string& a : assignments) {
      const config::Parameter* p = config::find_parameter(config::Kind::ndbd, a.substr(0, a.find('=')));
      if (p != nullptr && config::can_be_live(p->name)) names.emplace(p->name);
    }
    return names;
  }

  // Removes earlier --live values from running nodes, so that they follow the configuration again.
  void release(Tool& tool, const std::vector<NodeId>& ids) const {
    for (const std::string& name : options.released) {
      const auto order = [&](const std::string& who) { tool.order("ndb set live", {{"nodes", who}, {"name", name}}); };
      if (ids.empty() || config::one_for_all_nodes(name)) {
        order("all");
        continue;
      }
      for (const NodeId id : ids) order(std::to_string(id));  // one that is down refuses, and has no such value
    }
  }

  // True: a value has changed.
  Result<bool> tell_nodes(Tool& tool, const std::string& who, bool dry_run) const {
    bool changed = false;
    for (const std::string& a : assignments) {
      const std::size_t equal = a.find('=');
      Tool::Keys keys{{"nodes", who}, {"name", a.substr(0, equal)}};
      if (equal + 1 < a.size()) keys.emplace_back("value", a.substr(equal + 1));
      if (dry_run) keys.emplace_back("dry_run", "1");
      const auto r = tool.order("ndb set live", keys);
      if (!r) return r.failure();
      changed |= r->value("changed") == "1";
    }
    return changed;
  }

  int set_live(Tool& tool, const StoredConfig& present) const {
    if (present.stock()) return tool.refuse_stock("set --live");
    const std::string who = nodes.empty() ? "all" : join_words(nodes);
    const auto possible = options.dry_run || assignments.size() > 1 ? tell_nodes(tool, who, true) : false;
    const auto told = possible && !options.dry_run ? tell_nodes(tool, who, false) : possible;
    if (!told) return tool.fail(told.failure());
    const bool changed = *told;
    if (tool.json()) {
      text::Json j;
      j.object().member("format_version", 1).member("changed", changed);
      j.member("dry_run", options.dry_run).member("generation", present.generation);
      print_line(j.end_object().text());
    } else {
      if (std::ranges::all_of(assignments, [](const std::string& a) { return a.ends_with('='); })) {
        print_line(options.dry_run ? "would withdraw the live value"
                   : changed       ? "withdrew the live value"
                                   : "nothing to do: there is no live value");
        return kExitDone;
      }
      const char* holds = options.dry_run ? "would hold" : changed ? "holds" : "nothing to do: holds already";
      print_line(fmt::format("{} in {} until their next start; the configuration stays generation {}", holds,
                             who == "all" ? "all running data nodes" : "nodes " + who, present.generation));
    }
    return kExitDone;
  }

  static std::string join_words(const std::vector<std::string>& words) {
    auto ids = parse_node_ids(words);
    return ids ? join_ids(*ids, " ") : std::string{};
  }

  bool find_sections(const StoredConfig& present, const std::vector<NodeId>& ids, const std::string& name,
                     Sections* sections, std::string* why) const {
    for (const NodeId id : ids) {
      const config::Node* n = present.config.find(id);
      if (n == nullptr) {
        *why = fmt::format("no node {} in the configuration", id);
        return false;
      }
      (*sections)[n->kind].push_back(id);
    }
    if (!ids.empty()) return true;
    config::Kind kind = config::Kind::ndbd;
    if (!find_defaults(name, &kind, why)) return false;
    sections->try_emplace(kind);
    return true;
  }

  bool find_defaults(const std::string& name, config::Kind* kind, std::string* why) const {
    if (!section.empty()) {
      const auto found = config::find_kind(section);
      if (!found)
        *why = "'" + section + "' is not a section";
      else
        *kind = *found;
      return found.has_value();
    }
    std::string all;
    int count = 0;
    for (config::Kind k :
         {config::Kind::system, config::Kind::ndb_mgmd, config::Kind::api, config::Kind::tcp, config::Kind::ndbd}) {
      if (config::find_parameter(k, name) == nullptr) continue;
      *kind = k;
      ++count;
      all += (all.empty() ? "" : ", ") + std::string(config::kind_name(k));
    }
    if (count == 1) return true;
    *why = count == 0 ? "no parameter '" + name + "'; 'ndb-config params' lists them"
                      : "'" + name + "' belongs to several sections (" + all + "); say which with --section or --nodes";
    return false;
  }
};

}  // namespace

std::unique_ptr<Command> make_set() { return make_command<Set>(); }
}  // namespace ndb::cli
