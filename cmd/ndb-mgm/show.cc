#include <algorithm>
#include <map>

#include "base/text.h"
#include "admin/status.h"
#include "commands.h"
#include "admin/pending.h"
#include "text/json.h"
#include "view/figures.h"
#include "view/replicas.h"

namespace ndb::cli {

// {"format_version":1,"changed":false,"stock":true,"nodes":[..]} of a stock server, in the words of ours.
static std::string stock_json(const ClusterStatus& s) {
  text::Json j;
  j.object().member("format_version", 1).member("changed", false).member("stock", true).member("started", s.started);
  j.member("single_user", s.single_user).name("nodes").array();
  for (const NodeStatus& n : s.nodes) {
    j.object().member("id", n.id).member("type", n.type).member("host", n.host).member("state", n.state);
    j.member("connected", n.connected).name("group");
    if (n.group)
      j.value(*n.group);
    else
      j.null();
    j.member("phase", n.phase).end_object();
  }
  j.end_array().name("groups").array();
  for (const auto& g : s.groups) {
    j.object().member("id", g.id).name("members").array();
    for (NodeId id : g.members) j.value(id);
    j.end_array().end_object();
  }
  return j.end_array().end_object().text();
}

namespace {

std::string memory_of(const NodeStatus& n) {
  const std::optional<std::uint64_t> percent = view::memory_percent(n);
  return percent ? fmt::format("{}% of {}", *percent, show_bytes(n.memory_total.value_or(0))) : "";
}

struct Show final : Command {
  void declare(Options&) override {}

  int run(Tool& tool) override {
    auto status = read_fresh_status(tool);
    if (!status) return tool.fail(status.failure());
    const ClusterStatus& s = *status;
    if (tool.json()) {
      print_line(s.stock ? stock_json(s) : with_changed(s.json, false));
      return kExitDone;
    }
    auto pending = s.stock ? std::map<NodeId, PendingRestart>() : pending_restarts(tool, s);
    const char* rows = tool.format() == Format::table ? "primary_rows" : "rows";
    Table table({"node", "type", "host", "state", "group", "generation", rows, "memory"});
    for (const NodeStatus& n : s.nodes) {
      std::string state = n.state;
      if (n.state == "joining" && n.percent != 0) state += fmt::format(" {}%", n.percent);
      if (n.silent_s != 0) state += ", silent";
      if (n.id == s.leader) state += ", leader";
      if (const auto* g = n.group ? s.group(*n.group) : nullptr;
          g != nullptr && std::ranges::count(g->leaving, n.id) != 0)
        state += ", leaving";
      if (n.id == s.single_user && n.type == "api") state += ", single user";
      const std::string group = !n.data() ? "" : n.group ? std::to_string(*n.group) : "none";
      const bool due = !pending || pending->count(n.id) != 0;
      const std::string generation =
          n.data() && n.generation != 0 ? fmt::format("{}{}", n.generation, due ? "*" : "") : "";
      table.row({std::to_string(n.id), n.type, host_of(s, n), state, group, generation,
                 n.rows ? show_count(*n.rows) : "", memory_of(n)});
    }
    add_clients(s, &table);
    if (tool.format() == Format::table && !s.stock) heading(s);
    table.print(tool.format());
    if (tool.format() != Format::table) return kExitDone;
    if (!pending)
      print_line("* " + pending.failure().sentence());
    else if (!pending->empty())
      print_line("* a change of the configuration requires a restart: 'ndb-mgm rolling-restart --pending'");
    print_sql_servers(s);
    return kExitDone;
  }

 private:
  static void print_sql_servers(const ClusterStatus& s) {
    Table table({"sql server", "host", "address", "port", "node", "certificate"});
    for (const wire::ClientInfo& c : s.sql_servers) {
      table.row({view::program_of(c.name), c.name.host, view::host_of_address(c.address),
                 c.name.sql_port == 0 ? "-" : std::to_string(c.name.sql_port),
                 c.node == 0 ? "-" : std::to_string(c.node), c.certificate});
    }
    if (!table.empty()) print("\n" + table.text(Format::table));
  }

  static std::string host_of(const ClusterStatus& s, const NodeStatus& n) {
    for (const auto& c : s.clients) {
      if (c.node == n.id && n.type == "api") return view::host_of_address(c.address);
    }
    return n.host.empty() ? n.address : n.host;
  }

  // Most clients need no node id: a row for each host that they are on.
  static void add_clients(const ClusterStatus& s, Table* table) {
    std::map<std::string, std::size_t> hosts;
    for (const auto& c : s.clients) {
      if (c.node == 0) ++hosts[view::host_of_address(c.address)];
    }
    for (const auto& [host, count] : hosts) {
      table->row({"-", "client", host, count == 1 ? "connected" : fmt::format("{} connected", count), "", "", "", ""});
    }
    if (s.clients_left_out != 0)
      table->row({"-", "client", "", fmt::format("at least {} more", s.clients_left_out), "", "", "", ""});
  }

  static void heading(const ClusterStatus& s) {
    std::string text = fmt::format("cluster {}: {}, configuration generation {}, version {}", s.name,
                                   s.started ? "started" : "not started", s.generation, s.version);
    if (s.generation == 0 && s.leader == 0)  // also after a restart: only a leader knows which entries are committed
      text = "the cluster is not known until enough of its servers and data nodes run";
    if (s.single_user != 0) text += fmt::format(", single user mode for node {}", s.single_user);
    if (s.job != 0) text += fmt::format(", job {} is running", s.job);
    if (s.leader == 0) text += "; " + s.leaderless() + ": nothing can be changed";
    for (const ClusterStatus::Group& g : s.groups) {
      if (const std::string differs = view::replica_difference(s, g); !differs.empty()) text += "\n" + differs;
    }
    for (const view::Expiry& expiry : s.expiries) text += "\n" + expiry.sentence;
    print_line(text + "\n");
  }
};

}  // namespace

std::unique_ptr<Command> make_show() { return make_command<Show>(); }
}  // namespace ndb::cli
