// ndb-mgm -e STATEMENT: what NDB's own management client understands.
#include <unistd.h>

#include <array>

#include "base/text.h"
#include "admin/config.h"
#include "admin/node_groups.h"
#include "admin/status.h"
#include "cli/ndb_names.h"
#include "cli/progress.h"
#include "cli/tool.h"
#include "commands.h"
#include "os/credentials.h"
#include "os/waiting.h"
#include "config/parameters.h"
#include "nodes.h"
#include "os/files.h"
#include "session.h"
#include "stock_layout.h"
#include "admin/stock_reports.h"
#include "text/json.h"

namespace ndb::cli {
namespace {

constexpr std::array<const char*, 7> kSwitches{"enabled", "debug", "info", "warning", "error", "critical", "alert"};
constexpr const char* kHelp =
    "SHOW                                     nodes, groups and states\n"
    "<id>|ALL STATUS                          what nodes are doing\n"
    "<id>...|ALL START|STOP|RESTART [-n -i -a -f]\n"
    "SHUTDOWN                                 stop all data nodes and management servers\n"
    "CREATE NODEGROUP <id>,<id>...            make a node group\n"
    "DROP NODEGROUP <group>                   dissolve one that holds no rows\n"
    "ENTER SINGLE USER MODE <id>              let only this API node work\n"
    "EXIT SINGLE USER MODE\n"
    "<id>|ALL REPORT MEMORYUSAGE|BACKUPSTATUS|EVENTLOG\n"
    "<id> ACTIVATE|DEACTIVATE                 take a data node out of reserve, or stop it and put it there\n"
    "CLUSTERLOG INFO|ON|OFF|TOGGLE [severity...]\n"
    "<id>|ALL CLUSTERLOG|LOGLEVEL <category>=<level>...\n"
    "<id>|ALL NODELOG DEBUG ON|OFF (NDB Cluster only)\n"
    "<id>|ALL DUMP <code>...\n"
    "START BACKUP [<number>], ABORT BACKUP <number>\n"
    "TLS INFO\n"
    "PURGE STALE SESSIONS\n"
    "CONNECT [<connect string>], PROMPT [<text>], SLEEP <seconds>, QUIT\n";

struct Execute final : Command {
  std::string statement;

  void declare(Options& o) override {
    o.text("-e,--execute", &statement, "a statement of NDB's own management client, such as \"ALL STATUS\"",
           "STATEMENT");
  }

  int run(Tool& tool) override {
    if (ndb_arguments().flag("test-tls")) return test_tls(tool);
    if (!ndb_arguments().has("execute")) return run_session(tool);
    if (ndb_name() != nullptr)
      return greet_like_ndb(tool) == kExitDone ? answer_like_ndb(tool, statement) : kExitUnreachable;
    if (statement.empty()) return tool.usage("a subcommand or -e STATEMENT is required; see 'ndb-mgm --help'");
    const auto s = read_statement(statement);
    return s ? carry_out(tool, *s) : tool.usage(s.failure().text);
  }

  static int carry_out(Tool& tool, const Statement& s) {
    switch (s.kind) {
      case Statement::Kind::nothing:
        return kExitDone;
      case Statement::Kind::help:
        print(kHelp);
        return kExitDone;
      case Statement::Kind::words:
        return s.words[0] == "stop" || s.words[0] == "restart" ? order(tool, s.words) : dispatch(tool, s.words);
      case Statement::Kind::sleep:
        ::sleep(static_cast<unsigned>(std::strtoul(s.words[0].c_str(), nullptr, 10)));
        return kExitDone;
      case Statement::Kind::show:
        return show(tool);
      case Statement::Kind::status:
        return status(tool, s.words);
      case Statement::Kind::memory:
        return memory(tool, s.words);
      case Statement::Kind::backup_status:
        return backup_status(tool, s.words);
      case Statement::Kind::backup:
        return start_backup(tool, s.words);
      case Statement::Kind::dump:
        return dump(tool, s.words);
      case Statement::Kind::tls_info:
        return tls_info(tool);
      case Statement::Kind::refused:
        return tool.refuse(s.words[0]);
      case Statement::Kind::create_group:
        return create_group(tool, s.words);
      case Statement::Kind::drop_group:
        return drop_group(tool, s.words);
      case Statement::Kind::log_info:
        return log_info(tool);
      case Statement::Kind::log_filter:
        return log_filter(tool, s.words);
      case Statement::Kind::log_level:
        return log_level(tool, s.words);
      case Statement::Kind::request:
        return request(tool, s.words);
    }
    return kExitUsage;
  }

 private:
  static int test_tls(Tool& tool) {
    if (const auto r = tool.ask("check connection"); !r) return tool.fail(r.failure());
    return os::Credentials::of_process() ? say(tool, "Connected to management server (using TLS)", false)
                                         : tool.refuse("the connection is in clear text; see ndb-cert(1)");
  }

  // NDB's own server answers when the order is carried out; ours answers at once.
  static int order(Tool& tool, std::vector<std::string> words) {
    const auto before = read_status(tool);
    if (!before) return tool.fail(before.failure());
    if (before->stock) return dispatch(tool, words);
    std::vector<std::string> named(words.begin() + 1, words.end());
    std::erase_if(named, [](const std::string& word) { return word.starts_with('-'); });
    auto nodes = named_nodes(*before, named);
    if (!nodes) return dispatch(tool, words);
    const bool stop = words[0] == "stop";
    const bool servers = std::erase_if(*nodes, [&](NodeId id) { return !before->node(id)->data(); }) != 0;
    const bool waits = stop || servers || std::ranges::count(words, "--nostart") != 0;
    if (waits) words.emplace_back("--wait");
    const int status = dispatch(tool, words);
    if (status != kExitDone || servers || (waits && !stop)) return status;
    return await_processes(tool, *before, *nodes, stop, std::ranges::count(words, "--initial") != 0);
  }

  // Waits until the nodes' processes have ended, and after a restart until the new ones have called.
  static int await_processes(Tool& tool, const ClusterStatus& before, const std::vector<NodeId>& nodes, bool stop,
                             bool initial) {
    const Time deadline = os::monotonic_now() + kStockRestartTimeout;
    Progress progress("waiting", "nodes");
    const os::Waiting waiting("for " + node_list(nodes) + (stop ? " to end" : " to restart"));
    for (;; os::Waiting::sleep(50 * kMillisecond)) {
      const auto now = read_status(tool, kPatience);
      if (!now) return tool.fail(now.failure());
      std::vector<NodeId> late;
      for (const NodeId id : nodes) {
        const NodeStatus* n = now->node(id);
        if (n == nullptr || has_left(before, *now, id) || (stop && !n->linked())) continue;
        if (!n->connected && !n->ended.empty()) return tool.refuse(fmt::format("node {} has ended: {}", id, n->ended));
        const bool is_new = n->incarnation != before.node(id)->incarnation || n->state != "in_sync";
        if (stop || !n->connected || n->stopping || !is_new) late.push_back(id);
      }
      for (const NodeId id : late.empty() && initial ? nodes : std::vector<NodeId>()) {
        if (Failure f = now->node(id) != nullptr ? check_files_are_new(*before.node(id), *now->node(id)) : Failure{})
          return tool.fail(f, kExitDegraded);
      }
      if (late.empty()) return kExitDone;
      const std::string what = node_list(late) + (stop ? " not ended yet" : " not back yet");
      if (os::monotonic_now() >= deadline) return tool.refuse(what + "; see 'ndb-mgm why'", kExitStillRunning);
      progress.update(nodes.size() - late.size(), nodes.size(), what + ",");
    }
  }

  static int say(const Tool& tool, const std::string& text, bool changed = true) {
    if (!tool.json()) {
      print_line(text);
      return kExitDone;
    }
    print_line(text::Json()
                   .object()
                   .member("format_version", 1)
                   .member("changed", changed)
                   .member("text", text)
                   .end_object()
                   .text());
    return kExitDone;
  }

  // For people and scripts in the layout of NDB's own client, else as the subcommand prints it.
  static int show(Tool& tool) {
    if (tool.format() != Format::table) return dispatch(tool, {"show"});
    auto status = read_status(tool);
    if (!status) return tool.fail(status.failure());
    if (status->stock) {  // it tells the hosts of nodes that are not connected in its configuration only
      auto stored = read_config(tool);
      for (NodeStatus& n : status->nodes) {
        const config::Node* node = stored ? stored->config.find(n.id) : nullptr;
        if (node != nullptr && n.host.empty()) n.host = config::effective(stored->config, *node, "HostName");
      }
    }
    print(stock_show(*status));
    return kExitDone;
  }

  static Result<std::vector<NodeId>> data_nodes(const ClusterStatus& s, const std::vector<std::string>& words) {
    if (!names_all(words)) return named_nodes(s, words);
    std::vector<NodeId> ids;
    for (const NodeStatus& n : s.nodes) {
      if (n.data()) ids.push_back(n.id);
    }
    return ids;
  }

  // Ends well whatever the nodes do, as scripts expect.
  static int status(Tool& tool, std::vector<std::string> words) {
    if (tool.format() != Format::table) {
      words.insert(words.begin(), "status");
      const int exit = dispatch(tool, words);
      return exit == kExitDegraded ? kExitDone : exit;
    }
    auto status = read_status(tool);
    if (!status) return tool.fail(status.failure());
    auto nodes = data_nodes(*status, words);
    if (!nodes) return tool.fail(nodes.failure());
    for (NodeId id : *nodes) print(stock_status(*status, *status->node(id)));
    return kExitDone;
  }

  static int memory(Tool& tool, std::vector<std::string> words) {
    if (tool.format() != Format::table) {
      words.insert(words.begin(), {"report", "memory"});
      return dispatch(tool, words);
    }
    return print_events(tool, text::stock::kMemoryUsage, words, stock_memory);
  }

  static int backup_status(Tool& tool, const std::vector<std::string>& words) {
    return print_events(tool, text::stock::kBackupStatus, words, stock_backup_status);
  }

  static int print_events(Tool& tool, text::stock::EventType type, const std::vector<std::string>& words,
                          std::string (*line)(const NodeEvent&)) {
    auto status = read_status(tool);
    if (!status) return tool.fail(status.failure());
    auto nodes = data_nodes(*status, words);
    if (!nodes) return tool.fail(nodes.failure());
    auto events = dump_events(tool, type, *nodes);
    if (!events) return tool.fail(events.failure());
    std::string text;
    for (const NodeEvent& e : *events) text += line(e);
    if (!tool.json()) {
      print(text);
      return kExitDone;
    }
    return say(tool, text, false);
  }

  static int start_backup(Tool& tool, const std::vector<std::string>& words) {
    Tool::Keys keys{{"completed", words[0]}};
    if (words.size() > 1) keys.emplace_back("backupid", words[1]);
    constexpr Time kBackupTimeout = 48 * 3600 * kSecond;
    auto r = tool.order("start backup", keys, kBackupTimeout);
    return r ? say(tool, "Backup " + r->value("id") + (words[0] == "2" ? " completed" : " started"))
             : tool.fail(r.failure());
  }

  static int dump(Tool& tool, const std::vector<std::string>& words) {
    auto status = read_status(tool);
    if (!status) return tool.fail(status.failure());
    auto nodes = data_nodes(*status, {words.begin() + 1, words.end()});
    if (!nodes) return tool.fail(nodes.failure());
    for (NodeId id : *nodes) {
      if (!status->node(id)->connected && names_all({words.begin() + 1, words.end()})) continue;
      auto r = tool.order("dump state", {{"node", std::to_string(id)}, {"args", words[0]}});
      if (!r) return tool.fail(r.failure());
    }
    return say(tool, "dump " + words[0] + " was sent to nodes " + join_ids(*nodes, ", "));
  }

  static int tls_info(Tool& tool) {
    auto r = tool.ask("get tls stats");
    if (!r) return tool.fail(r.failure());
    std::string text =
        os::Credentials::of_process() ? "this connection uses TLS\n" : "this connection is in clear text\n";
    for (const char* count : {"accepted", "upgraded", "current", "tls", "authfail"}) {
      text += std::string(count) + ": " + r->value(count) + "\n";
    }
    text.pop_back();
    return say(tool, text, false);
  }

  static int create_group(Tool& tool, const std::vector<std::string>& words) {
    auto ids = parse_node_ids(words);
    if (!ids) return tool.fail(ids.failure());
    auto done = cli::create_groups(tool, {*ids}, {});
    if (!done) return tool.fail(done.failure());
    if (done->changed) return say(tool, "Nodegroup " + join_ids(done->groups) + " created");
    return say(tool, "nothing to do: node group " + join_ids(done->as_asked) + " has these members already", false);
  }

  static int drop_group(Tool& tool, const std::vector<std::string>& words) {
    if (words.size() != 1) return tool.usage("DROP NODEGROUP takes one number");
    std::int64_t group = 0;
    if (!parse_number(words[0], &group) || group < 0 || group >= kNoGroup) {
      return tool.usage("'" + words[0] + "' is not the number of a node group");
    }
    auto done = cli::drop_group(tool, static_cast<GroupId>(group), {});
    if (!done) return tool.fail(done.failure());
    return done->changed ? say(tool, "Drop Node Group " + words[0] + " done")
                         : say(tool, "nothing to do: there is no node group " + words[0], false);
  }

  static int log_info(Tool& tool) {
    auto r = tool.ask("get info clusterlog");
    if (!r) return tool.fail(r.failure());
    std::string text = r->value("enabled") == "1" ? "Severities enabled:" : "Cluster logging is disabled:";
    for (const char* s : kSwitches) {
      if (std::string_view(s) == "enabled" || r->value(s) != "1") continue;
      text += " ";
      for (const char* c = s; *c != '\0'; ++c) text += static_cast<char>(*c - 'a' + 'A');
    }
    return say(tool, text, false);
  }

  // What the answering server logs: compared before and after a statement that sets it.
  static std::map<std::string, std::string> log_settings(Tool& tool) {
    std::map<std::string, std::string> all;
    for (const char* question : {"get info clusterlog", "get cluster loglevel"}) {
      if (auto r = tool.ask(question)) all.insert(r->values.begin(), r->values.end());
    }
    return all;
  }

  static int log_filter(Tool& tool, const std::vector<std::string>& words) {
    std::vector<std::size_t> which;
    for (std::size_t w = 1; w < words.size(); ++w) {
      std::size_t i = 0;
      while (i < kSwitches.size() && !same_name(words[w], kSwitches[i])) ++i;
      if (same_name(words[w], "ALL")) {
        for (std::size_t k = 1; k < kSwitches.size(); ++k) which.push_back(k);
      } else if (i == kSwitches.size()) {
        return tool.usage("'" + words[w] + "' is not a severity");
      } else {
        which.push_back(i);
      }
    }
    if (which.empty()) which.push_back(0);
    const auto before = log_settings(tool);
    std::string text;
    for (std::size_t level : which) {
      auto r = tool.order("set logfilter", {{"level", std::to_string(level)}, {"enable", words[0]}});
      // `result` tells whether it is enabled now: 1 or 0
      const std::string now = r ? r->value("result") : r.failure().text;
      if (now != "1" && now != "0") return tool.fail(r.failure());
      std::string word = level == 0 ? "cluster log" : kSwitches[level];
      text += (text.empty() ? "" : "\n") + word + (now == "1" ? " enabled" : " disabled");
    }
    return say(tool, text, log_settings(tool) != before);
  }

  static int log_level(Tool& tool, const std::vector<std::string>& words) {
    auto nodes = words[1] == "0" ? Result<std::vector<NodeId>>(std::vector<NodeId>{0}) : parse_node_ids(words[1]);
    if (!nodes) return tool.fail(nodes.failure());
    const bool of_nodes = words[0] == "set loglevel";
    const auto before = log_settings(tool);
    for (std::size_t w = 2; w < words.size(); ++w) {
      const std::size_t equal = words[w].find('=');
      if (equal == std::string::npos) return tool.usage("'" + words[w] + "' is not category=level");
      for (NodeId id : *nodes) {
        auto r = tool.order(words[0], {{"node", std::to_string(id)},
                                       {"category", words[w].substr(0, equal)},
                                       {"level", words[w].substr(equal + 1)}});
        if (!r) return tool.fail(r.failure());
      }
    }
    // NDB's own server keeps the levels of the nodes' events apart, and does not tell them.
    const bool told = !of_nodes || tool.ask("ndb check connection");
    return say(tool, of_nodes ? "the levels of the nodes' events are set" : "the levels of the cluster log are set",
               !told || log_settings(tool) != before);
  }

  static int request(Tool& tool, const std::vector<std::string>& words) {
    Tool::Keys keys;
    for (std::size_t w = 1; w < words.size(); ++w) {
      const std::size_t equal = words[w].find('=');
      keys.emplace_back(words[w].substr(0, equal), words[w].substr(equal + 1));
    }
    auto r = tool.order(words[0], keys);
    return r ? say(tool, "'" + words[0] + "' is done") : tool.fail(r.failure());
  }
};

}  // namespace

int run_statement(Tool& tool, const Statement& statement) { return Execute::carry_out(tool, statement); }

std::unique_ptr<Command> make_execute() { return make_command<Execute>(); }
}  // namespace ndb::cli
