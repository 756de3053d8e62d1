#include "nodes.h"

#include <algorithm>
#include <map>

#include "base/text.h"
#include "cli/progress.h"
#include "os/files.h"
#include "os/waiting.h"
#include "text/json.h"

namespace ndb::cli {

namespace {

constexpr Time kLookEvery = 100 * kMillisecond;

bool contains(const std::vector<NodeId>& v, NodeId id) { return std::find(v.begin(), v.end(), id) != v.end(); }

// An NDB data node outside all node groups would wait for ever for a node to hand over to, and holds nothing that
// others need.
bool must_abort(const ClusterStatus& s, const OrderTo& o) {
  return !o.all && s.started && std::all_of(o.nodes.begin(), o.nodes.end(), [&](NodeId id) {
    const NodeStatus* n = s.node(id);
    return n != nullptr && n->data() && !n->group;
  });
}

Failure order_stock(Tool& tool, const ClusterStatus& s, const OrderTo& o) {
  const std::string words = join_ids(o.nodes, " ");
  const std::string abort = o.abort || must_abort(s, o) ? "1" : "0";
  const std::string force = o.force ? "1" : "0";
  if (o.all) {
    auto r =
        o.kind == OrderKind::start ? tool.order("start all", {})
        : o.kind == OrderKind::stop
            ? tool.order("stop all", {{"abort", abort}, {"stop", "db"}}, kStockRestartTimeout)
            : tool.order("restart all", {{"abort", abort}, {"initialstart", "0"}, {"nostart", o.nostart ? "1" : "0"}},
                         kStockRestartTimeout);
    return r ? Failure{} : r.failure();
  }
  if (o.kind == OrderKind::start) {
    for (NodeId id : o.nodes) {
      if (auto r = tool.order("start", {{"node", std::to_string(id)}}); !r) return r.failure();
    }
    return {};
  }
  if (o.kind == OrderKind::stop) {
    auto r = tool.order("stop v2", {{"node", words}, {"abort", abort}, {"force", force}}, kStockRestartTimeout);
    return r ? Failure{} : r.failure();
  }
  auto r = tool.order("restart node v2",
                      {{"node", words},
                       {"abort", abort},
                       {"initialstart", o.initial ? "1" : "0"},
                       {"nostart", o.nostart ? "1" : "0"},
                       {"force", force}},
                      kStockRestartTimeout);
  return r ? Failure{} : r.failure();
}

const char* command_of(OrderKind kind) {
  return kind == OrderKind::stop ? "ndb stop node" : kind == OrderKind::start ? "ndb start node" : "ndb restart node";
}

Tool::Keys keys_of(const OrderTo& o) {
  Tool::Keys keys{{"nodes", o.all ? "all" : join_ids(o.nodes, " ")}};
  if (o.kind != OrderKind::start && o.abort) keys.emplace_back("abort", "1");
  if (o.kind != OrderKind::start && o.force) keys.emplace_back("force", "1");
  if (o.kind == OrderKind::restart && o.initial) keys.emplace_back("initial", "1");
  if (o.kind == OrderKind::restart && o.nostart) keys.emplace_back("nostart", "1");
  return keys;
}

}  // namespace

bool names_all(const std::vector<std::string>& words) {
  return words.size() == 1 && (words[0] == "all" || words[0] == "ALL");
}

Result<std::vector<NodeId>> named_nodes(const ClusterStatus& status, const std::vector<std::string>& words) {
  const bool only_server = words == std::vector{std::to_string(status.answering)};
  if (!status.grants_leases() && status.generation == 0 && !only_server)
    return {Error::not_leader, status.leaderless()};
  if (names_all(words)) {
    std::vector<NodeId> ids;
    for (const NodeStatus& n : status.nodes) {
      if (n.data() && n.linked() && !n.disabled) ids.push_back(n.id);
    }
    if (ids.empty()) return Failure{Error::no_contact, "no contact with any data node"};
    return ids;
  }
  auto ids = parse_node_ids(words);
  if (!ids) return ids;
  if (ids->empty()) return Failure{Error::bad_node_id, "no node is given"};
  std::vector<NodeId> once;
  for (NodeId id : *ids) {
    if (status.node(id) == nullptr) {
      return Failure{Error::no_such_node, fmt::format("no node {} in the configuration", id)};
    }
    if (!contains(once, id)) once.push_back(id);
  }
  return once;
}

Result<ClusterStatus> read_status_for(Tool& tool, const ChangeOptions& change) {
  auto status = read_status(tool);
  if (!status) return status;
  if (auto f = check_version(*status, change.if_version)) return f;
  return status;
}

Failure foresee(const ClusterStatus& s, const OrderTo& o) {
  std::size_t data = 0;
  for (NodeId id : o.nodes) {
    const NodeStatus& n = *s.node(id);
    const std::string who = fmt::format("node {}", id);
    if (n.type == "api") return {Error::wrong_node_type, who + " is an API node; end its program instead"};
    if (!n.linked()) return {Error::no_contact, "no contact with " + who};
    if (!n.data() && o.initial && !s.stock)
      return {Error::wrong_node_type, who + " is a management server; stop it, and start ndb-mgmd with --initial"};
    if (n.data() && n.state == "joining" && !o.abort && !o.force) return {Error::bad_node_state, who + " is starting"};
    if (o.kind == OrderKind::start && n.state != "not_started") {
      return {Error::bad_node_state, who + " is not waiting to be started: it is " + n.state};
    }
    data += n.data() ? 1 : 0;
  }
  if (o.kind == OrderKind::restart && s.single_user != 0 && !o.all) {
    return {Error::bad_node_state, "no node can restart alone in single user mode; leave that mode first"};
  }
  if (o.initial && data > 1 && !o.all && !s.stock) {
    return {Error::several_nodes,
            "several data nodes cannot delete their files at the same time; use 'ndb-mgm rolling-restart --initial'"};
  }
  if (o.all || o.force || o.kind == OrderKind::start) return {};
  if (data > 1 && !o.abort) {
    return {Error::several_nodes,
            "several data nodes cannot be stopped gracefully at the same time; stop one after the other, or use "
            "--abort"};
  }
  for (NodeId id : o.nodes) {
    const NodeStatus& n = *s.node(id);
    if (n.data() && n.state == "in_sync" && !s.group_survives(id, o.nodes)) {
      return {Error::would_lose_group, fmt::format("node group {} would lose its last member", *n.group)};
    }
  }
  return {};
}

Failure give_order(Tool& tool, const ClusterStatus& status, const OrderTo& o) {
  if (status.stock) return order_stock(tool, status, o);
  return tool.order(command_of(o.kind), keys_of(o)).failure();
}

// Other failures concern the question itself: the caller may only observe.
Failure ask_for_objection(Tool& tool, const ClusterStatus& status, const OrderTo& o) {
  if (status.stock || o.nodes.empty()) return {};
  Tool::Keys keys = keys_of(o);
  keys.emplace_back("dry_run", "1");
  const Failure f = tool.ask(command_of(o.kind), keys).failure();
  const auto objections = {Error::several_nodes,        Error::would_lose_group, Error::node_stopping,
                           Error::cluster_stopping,     Error::bad_node_state,   Error::not_enough_memory,
                           Error::not_enough_disk_space};
  return std::ranges::count(objections, f.error) != 0 ? f : Failure{};
}

namespace {

// A node without contact whose last known state was serving may still be running.
bool is_down(const NodeStatus& n) { return n.type != "api" && !n.connected && (n.state == "down" || n.disabled); }

bool is_as_wanted(const NodeStatus& n, OrderKind kind) {
  if (kind == OrderKind::stop) return is_down(n) || (n.stopping && !n.restarting);
  return kind == OrderKind::start && n.data() && n.connected && !n.stopping &&
         (n.state == "in_sync" || n.state == "joining");
}

}  // namespace

bool data_nodes_run(const ClusterStatus& s) {
  return std::any_of(s.nodes.begin(), s.nodes.end(), [](const NodeStatus& n) { return n.data() && !is_down(n); });
}

std::vector<NodeId> left_to_do(const ClusterStatus& s, const OrderTo& o) {
  std::vector<NodeId> left;
  for (NodeId id : o.nodes) {
    const NodeStatus* n = s.node(id);  // none: removed in the meantime, which the server says
    if (n == nullptr || !is_as_wanted(*n, o.kind)) left.push_back(id);
  }
  return left;
}

Result<std::vector<NodeId>> order_the_rest(Tool& tool, ClusterStatus* s, OrderTo o) {
  while (true) {
    o.nodes = left_to_do(*s, o);
    if (o.nodes.empty()) return o.nodes;
    const Failure refused = give_order(tool, *s, o);
    if (!refused) return o.nodes;
    if (exit_status(refused.error) != kExitRefused) return refused;
    auto now = read_status(tool);
    if (!now || left_to_do(*now, o).size() == o.nodes.size()) return refused;
    *s = std::move(*now);
  }
}

std::string nothing_to_do(const ClusterStatus& s, const std::vector<NodeId>& nodes) {
  std::map<std::string, std::vector<NodeId>> by_state;
  for (NodeId id : nodes) {
    const NodeStatus& n = *s.node(id);
    const bool joins = n.state == "joining";
    by_state[is_down(n) ? "down" : n.stopping ? "stopping" : joins ? "starting" : "in sync"].push_back(id);
  }
  std::string text;
  for (const auto& [state, ids] : by_state) {
    text += (text.empty() ? "nothing to do: " : ", ") + node_list(ids) + (ids.size() == 1 ? " is " : " are ") + state;
  }
  return text;
}

Result<Restarted> await_restart(Tool& tool, const NodeStatus& before, bool stock, bool nostart, Time deadline) {
  Progress progress(fmt::format("node {}", before.id), "rows");
  const os::Waiting waiting(fmt::format("for node {} to restart", before.id));
  std::uint64_t version = 0;
  std::uint64_t applied = 0;  // what the node must have applied; set when it is first seen in sync again
  while (true) {
    auto s = read_status(tool, kPatience);
    if (!s) return s.failure();
    const NodeStatus* n = s->node(before.id);
    if (n == nullptr || n->type != before.type)
      return Failure{Error::no_such_node, fmt::format("node {} was removed", before.id)};
    const bool management = !n->data();
    const bool again = stock || management || n->incarnation != before.incarnation;
    if (management && n->connected && !n->stopping) return Restarted{*n, true};
    if (!n->connected && !n->ended.empty()) return Restarted{*n, false};
    if (nostart && n->data()) {
      if (n->state == "not_started" && !n->stopping) return Restarted{*n, true};
    } else if (again && n->serves() && s->grants_leases()) {
      if (applied == 0) applied = std::max<std::uint64_t>(s->version, 1);
      if (stock || n->version >= applied) return Restarted{*n, true};
    }
    if (os::monotonic_now() >= deadline) return Restarted{*n, false};
    progress.update(0, 0, n->state + (n->doing.empty() ? "" : " (" + n->doing + ")"));
    version = std::max(version, s->version);
    tool.wait_for_change(version, kLookEvery);
  }
}

Failure check_files_are_new(const NodeStatus& before, const NodeStatus& after) {
  if (before.member_id.empty() || after.member_id != before.member_id) return {};
  return {Error::would_lose_group,
          fmt::format("node {} has restarted with its files, because they may have been the last copy of its rows; "
                      "repeat the command when another member of its node group is in sync",
                      before.id)};
}

void print_order(const Tool& tool, const std::string& text, const std::vector<NodeId>& nodes, bool changed,
                 bool dry_run) {
  if (!tool.json()) {
    print_line(text);
    return;
  }
  text::Json j;
  j.object().member("format_version", 1).member("changed", changed).member("dry_run", dry_run).name("nodes").array();
  for (NodeId id : nodes) j.value(id);
  print_line(j.end_array().end_object().text());
}

std::string state_of_word(const std::string& word) {
  if (word == "started") return "in_sync";
  if (word == "stopped") return "down";
  for (const char* known : {"in_sync", "down", "not_started", "joining", "connected"}) {
    if (word == known) return word;
  }
  return {};
}

bool await_no_server(Tool& tool, const ClusterStatus& status, Time deadline) {
  const os::Waiting waiting("for the management servers to end");
  for (std::uint64_t version = status.version; tool.ask("ndb check connection").ok();) {
    if (os::monotonic_now() >= deadline) return false;
    version = tool.wait_for_change(version, kLookEvery);
  }
  return true;
}

std::string other_state(const ClusterStatus& s, NodeId id, const std::string& state) {
  const NodeStatus* n = s.node(id);
  if (n == nullptr) return "gone";
  if (n->silent_s != 0) return "silent";
  if (n->data() && state == "in_sync" && n->state == state) {
    // A node that is ending, or has failed undetected, will not serve for long; one that was just admitted must first
    // learn it.
    constexpr std::uint64_t kServes = 101;  // its phase, by its own word
    if (!n->connected) return "not connected";
    if (n->stopping) return "stopping";
    if (!s.grants_leases()) return "waiting for a leader of the metadata log";
    if (!s.stock && n->phase < kServes) return "joining";
  }
  const bool there = n->state == state || (state == "down" && n->state == "free") ||
                     ((state == "down" || state == "gone") && is_down(*n)) ||
                     (state == "in_sync" && n->type == "mgm" && n->connected && !n->stopping) ||
                     (state == "gone" && !n->connected && s.leader == 0);
  return there ? "" : n->state;
}

bool has_left(const ClusterStatus& before, const ClusterStatus& now, NodeId id) {
  if (!now.stock && now.generation <= before.generation) return false;  // a restarted server may know no nodes yet
  const NodeStatus *was = before.node(id), *is = now.node(id);
  return was != nullptr && (is == nullptr || is->type != was->type);
}

Result<bool> await_state(Tool& tool, const std::vector<NodeId>& nodes, const std::string& state, Time deadline,
                         ClusterStatus* last, Time patience) {
  Progress progress("waiting", "nodes");
  os::Waiting waiting("for the nodes");
  const ClusterStatus first = *last;
  while (true) {
    auto s = read_status(tool, patience);
    if (!s) return s.failure();
    *last = std::move(*s);
    std::vector<NodeId> missing;
    for (NodeId id : nodes) {
      if (!has_left(first, *last, id)) {
        if (!other_state(*last, id, state).empty()) missing.push_back(id);
      } else if (state != "down" && state != "gone") {
        return {Error::no_such_node, fmt::format("node {} has left the configuration", id)};
      }
    }
    if (missing.empty()) return true;
    if (os::monotonic_now() >= deadline) return false;
    waiting.now_for("for " + node_list(missing) + " to be " + state);
    progress.update(nodes.size() - missing.size(), nodes.size(), node_list(missing) + " not " + state + " yet,");
    tool.wait_for_change(last->version, kLookEvery);
  }
}

}  // namespace ndb::cli
