// Orders to processes: stop, restart, start. The whole order is checked before any process receives it.
#include <algorithm>
#include <set>

#include "base/text.h"
#include "mgmt/commands.h"
#include "mgmt/node_room.h"

namespace ndb::mgmt {

namespace {

constexpr Time kLeaveBehindNodes = 8 * kSecond;  // how long a shutdown waits for data nodes
constexpr Time kOrderForgotten = 120 * kSecond;  // a node that was told to stop and still is there

struct Order {
  wire::OrderKind kind = wire::OrderKind::stop;
  std::vector<NodeId> nodes;
  bool abort = false;  // at once: does not wait for transactions
  bool force = false;  // even if a node group loses its last member
  bool nostart = false;
  bool whole = false;  // the whole cluster
  bool dry_run = false;
  int ordered = 0;          // filled in
  bool disconnect = false;  // filled in: this server itself is among them
};

// Whether a majority of the voters stays when these nodes go, and those that were told before. This server goes last,
// and gives its vote back; it is never counted here, since it has neither a link nor a raft id in the catalog.
bool majority_stays(const Context& context, const std::vector<NodeId>& nodes) {
  std::set<std::uint64_t> going;
  for (const auto& [id, n] : context.seen->nodes) {
    if (std::ranges::count(nodes, id) == 0 && !context.orders.ordered.contains(id)) continue;
    const env::LinkId link = context.peers.link_of(id);
    going.insert(link != 0 ? context.peers.raft_of(link) : n.raft_id);
  }
  std::size_t all = 0, staying = 0;
  for (const log::MemberInfo& m : context.member.log().members()) {
    if (m.role != log::Role::voter) continue;
    ++all;
    const bool here = m.raft_id == context.member.raft_id() || context.peers.link_of_raft(m.raft_id) != 0;
    if (here && !going.contains(m.raft_id)) ++staying;
  }
  return 2 * staying > all;
}

Failure check_survival(const Context& context, const Order& order, const std::vector<NodeId>& data) {
  for (const auto& [id, group] : context.seen->groups) {
    std::size_t left = 0;
    std::size_t leaving = 0;
    for (NodeId member : group.members) {
      const meta::Node* n = context.seen->node(member);
      if (n == nullptr || n->state != meta::NodeState::in_sync) continue;
      const bool goes =
          std::find(data.begin(), data.end(), member) != data.end() || context.orders.ordered.count(member) != 0;
      // Without a leader, the dead stay "in sync".
      if (goes || connected(context, *n) || context.member.leader_raft_id() != 0) ++(goes ? leaving : left);
    }
    const bool concerned =
        std::any_of(data.begin(), data.end(), [&, g = id](NodeId d) { return context.seen->node(d)->group == g; });
    if (concerned && leaving != 0 && left == 0) {
      return {Error::would_lose_group, fmt::format("node group {} would lose its last member", id)};
    }
  }
  // A single node waits until the others can do without its vote. Without data nodes, nobody misses the log.
  const bool several = std::ssize(order.nodes) - std::ranges::count(order.nodes, context.options.node) > 1 &&
                       !context.peers.links(wire::PeerKind::data).empty();
  if ((several || order.kind == wire::OrderKind::restart_initial) && !majority_stays(context, order.nodes)) {
    return {Error::several_nodes, "without " + node_list(order.nodes) +
                                      ", the metadata log would have no majority; wait until the other nodes are back, "
                                      "and take one node at a time"};
  }
  return {};
}

// The running processes of this kind. A restarted server knows no nodes until the metadata log has a leader.
void add_running(const Context& context, wire::PeerKind kind, std::vector<NodeId>* nodes) {
  std::set<NodeId> ids;
  if (kind == wire::PeerKind::mgm) ids.insert(context.options.node);
  for (const env::LinkId link : context.peers.links(kind)) ids.insert(context.peers.node_of(link));
  nodes->insert(nodes->end(), ids.begin(), ids.end());
}

// Without the catalog nobody can tell whether a node group needs a data node, so those stop only all together.
bool needs_no_catalog(const Context& context, const Order& order, NodeId id) {
  if (order.kind != wire::OrderKind::stop && order.kind != wire::OrderKind::restart) return false;
  return id == context.options.node || (order.whole && context.peers.link_of(id) != 0);
}

Failure check_order(const Context& context, const Order& order) {
  const bool stops_all = order.whole && order.kind == wire::OrderKind::stop;  // also what is stopping already
  const auto told = [&](NodeId id) {
    return id == context.options.node ? context.orders.leave_behind_nodes != kNever
                                      : context.orders.ordered.count(id) != 0;
  };
  const bool adds = stops_all && !std::all_of(order.nodes.begin(), order.nodes.end(), told);
  if (context.orders.system_stop != 0 && context.now - context.orders.system_stop < kOrderForgotten && !adds)
    return {Error::cluster_stopping, "the whole cluster is being stopped"};
  const bool restarts = order.kind == wire::OrderKind::restart || order.kind == wire::OrderKind::restart_initial;
  std::vector<NodeId> data;
  for (NodeId id : order.nodes) {
    const meta::Node* n = context.seen->node(id);
    const std::string who = fmt::format("node {}", id);
    if (n == nullptr && needs_no_catalog(context, order, id)) continue;
    if (n == nullptr) return {Error::no_such_node, "no " + who + " in the configuration"};
    if (n->type == meta::NodeType::api)
      return {Error::wrong_node_type, who + " is an API node; end its program instead"};
    if (!connected(context, *n)) return {Error::no_contact, "no contact with " + who};
    if (auto i = context.orders.ordered.find(id);
        i != context.orders.ordered.end() && context.now - i->second.at < kOrderForgotten && !stops_all) {
      return {Error::node_stopping, who + (i->second.restarts ? " is already restarting" : " is already stopping")};
    }
    if (n->type == meta::NodeType::mgm && order.kind == wire::OrderKind::restart_initial)
      return {Error::wrong_node_type, who + " is a management server; stop it, and start ndb-mgmd with --initial"};
    if (n->type != meta::NodeType::data) continue;
    if (n->state == meta::NodeState::joining && !order.abort && !order.force && !stops_all) {
      return {Error::bad_node_state, who + " is starting"};
    }
    if (restarts && context.seen->single_user != 0 && !order.whole) {
      return {Error::bad_node_state, who + " cannot restart alone in single user mode; leave that mode first"};
    }
    data.push_back(id);
  }
  if (order.whole) return {};
  // Each loses its vote in the metadata log for good, and the others might be no majority.
  const auto emptied = std::ranges::count_if(context.orders.ordered, [](const auto& o) { return o.second.initial; });
  if (order.kind == wire::OrderKind::restart_initial && !data.empty() && std::ssize(data) + emptied > 1) {
    return {Error::several_nodes,
            "several data nodes cannot delete their files at the same time; use 'ndb-mgm rolling-restart --initial'"};
  }
  if (order.force) {  // not even force deletes a vote that the majority needs
    const Failure f = order.kind == wire::OrderKind::restart_initial ? check_survival(context, order, data) : Failure{};
    return f.error == Error::several_nodes ? f : Failure{};
  }
  if (data.size() > 1 && !order.abort) {
    return {Error::several_nodes,
            "several data nodes cannot be stopped gracefully at the same time; stop one after the other, or abort"};
  }
  if (order.kind == wire::OrderKind::start) return {};
  if (order.kind == wire::OrderKind::restart_initial && !data.empty()) {
    if (Failure f = check_room_after_initial(context, data.front())) return f;
  }
  if (order.kind == wire::OrderKind::restart) {
    for (const NodeId id : data) {
      const view::RoomVerdict verdict = judge_restart(*context.seen, id, last_reports(context));
      if (verdict.refusal) return verdict.refusal;
      if (!verdict.warning.empty()) context.log.add(env::Severity::warning, kInfo, id, verdict.warning);
    }
  }
  return check_survival(context, order, data);
}

void obey(Context& context, wire::OrderKind kind, bool whole) {
  if (whole && kind == wire::OrderKind::stop && !context.peers.links(wire::PeerKind::data).empty()) {
    // The data nodes first make their rows durable, and need a majority for that.
    context.out->log(env::Severity::info, "told to stop after the data nodes");
    context.orders.leave_behind_nodes = context.now + kLeaveBehindNodes + context.seen->longest_silence();
    context.orders.leave_behind_ordered = kNever;
    return;
  }
  context.out->log(env::Severity::info, kind == wire::OrderKind::stop ? "told to stop" : "told to restart");
  const bool stop = kind == wire::OrderKind::stop;
  if (stop && !whole && !context.orders.ordered.empty()) {  // whether the rest needs its vote back shows only then
    context.orders.leave_behind_ordered = context.now + kLeaveBehindNodes;
    return;
  }
  context.core.leave(stop ? 0 : kExitRestart, stop && !whole);
}

// A forced stop may take a group's last member; then the cluster cannot serve and all data nodes stop, as in NDB.
Failure give_order(Context& context, Order* order) {
  if (Failure f = check_order(context, *order)) return f;
  Order single = *order;
  single.force = false;
  single.abort = true;
  if (order->force && check_order(context, single).error == Error::would_lose_group) {
    for (NodeId id : all_nodes(context, meta::NodeType::data)) {
      if (std::find(order->nodes.begin(), order->nodes.end(), id) == order->nodes.end()) order->nodes.push_back(id);
    }
    order->whole = true;
  }
  if (order->whole && order->kind == wire::OrderKind::restart_initial && !context.seen->tables.empty())
    return {Error::would_lose_group, "an initial restart would delete the last copy of a node group's rows"};
  if (order->dry_run) return {};
  std::string text = order->abort || order->force || order->whole ? "force" : "";
  if (order->whole) text += " whole";
  if (order->nostart) text += text.empty() ? "nostart" : " nostart";
  Writer body;
  wire::encode(body, wire::NodeOrder{order->kind, context.orders.next_request++, text});
  const bool stops = order->kind != wire::OrderKind::start;
  for (NodeId id : order->nodes) {
    ++order->ordered;
    if (id == context.options.node) {
      order->disconnect = stops;
      continue;
    }
    context.send(context.peers.link_of(id), wire::Type::node_order, body.view());
    if (!stops) context.orders.told_to_start[id] = context.now;
    if (const meta::Node* n = context.seen->node(id); stops && n != nullptr) {
      context.orders.ordered[id] = {order->kind != wire::OrderKind::stop, context.now, n->incarnation,
                                    order->kind == wire::OrderKind::restart_initial && n->type == meta::NodeType::data};
    }
    context.log.add(env::Severity::info, stops ? kShutdown : kStartup, id,
                    fmt::format("node {}{}", id, stops ? " was told to stop" : " was told to start"));
  }
  if (order->whole && stops && order->kind == wire::OrderKind::stop) context.orders.system_stop = context.now;
  if (order->disconnect) obey(context, order->kind, order->whole);
  return {};
}

void order_nodes(Context& context, Session& s, const Request& r, Order order, std::string_view done) {
  order.abort = r.number("abort") != 0;
  order.force = r.number("force") != 0;
  order.dry_run = r.number("dry_run") != 0;
  Failure f;
  if (r.text("nodes") == "all") {
    order.nodes = all_nodes(context, meta::NodeType::data);
    order.whole = true;
    if (order.nodes.empty()) f = {Error::no_contact, "no contact with any data node"};
  } else {
    f = parse_nodes(r.text("nodes"), &order.nodes);
  }
  if (!f) f = give_order(context, &order);
  context.answer(s, Reply(reply_header(r)).failed(f).key(done, order.ordered).done());
}

void note_end(Context& context, NodeId id, const std::string& why) {
  context.orders.ended[id] = why;
  context.log.add(env::Severity::alert, kShutdown, id, fmt::format("node {} ends: {}", id, why));
}

}  // namespace

std::vector<NodeId> all_nodes(const Context& context, meta::NodeType type) {
  std::vector<NodeId> ids;
  for (const auto& [id, n] : context.seen->nodes) {
    if (n.type == type && connected(context, n)) ids.push_back(id);
  }
  return ids;
}

Failure parse_nodes(std::string_view words, std::vector<NodeId>* nodes) {
  for (std::string_view word : split_words(words)) {
    std::int64_t id = 0;
    if (!parse_number(word, &id) || id < 1 || id > static_cast<std::int64_t>(limits::kNodeIdMax)) {
      return {Error::bad_node_id, "'" + std::string(word) + "' is not a node id"};
    }
    const auto node = static_cast<NodeId>(id);
    if (std::find(nodes->begin(), nodes->end(), node) == nodes->end()) nodes->push_back(node);
  }
  if (nodes->empty()) return {Error::bad_node_id, "no node is given"};
  return {};
}

// A data node that served is gone when the catalog says so and its link is down, any other one when its link is.
void forget_orders(Context& context, NodeId lost) {
  if (const auto o = context.orders.ordered.find(lost); o != context.orders.ordered.end()) o->second.link_lost = true;
  std::erase_if(context.orders.ordered, [&](const auto& o) {
    const meta::Node* n = context.seen->node(o.first);
    if (n == nullptr || n->incarnation != o.second.incarnation || context.now - o.second.at >= kOrderForgotten)
      return true;
    const bool serves = n->type == meta::NodeType::data && n->state == meta::NodeState::in_sync;
    return !serves && (o.second.link_lost || (n->type == meta::NodeType::data && !connected(context, *n)));
  });
  if (context.orders.ordered.empty()) context.orders.system_stop = 0;
  if (lost != 0) context.orders.told_to_start.erase(lost);
}

void on_node_order(Context& context, env::LinkId link, Bytes body) {
  Reader r(body);
  wire::NodeOrder order;
  if (!decode(r, &order)) return;
  if (order.kind == wire::OrderKind::complaint) note_end(context, context.peers.node_of(link), order.text);
  if (context.peers.kind_of(link) != wire::PeerKind::mgm) return;
  const bool whole = order.text.find("whole") != std::string::npos;
  if (order.kind == wire::OrderKind::stop || order.kind == wire::OrderKind::restart) obey(context, order.kind, whole);
  if (order.kind == wire::OrderKind::leaving) context.leader.leaves(context.peers.raft_of(link));
  if (order.kind == wire::OrderKind::set_parameter) context.core.set_live(order.text);
}

void die(Context& context, const std::string& why) {
  context.out->log(env::Severity::critical, why);
  context.log.add(env::Severity::alert, kShutdown, context.options.node,
                  fmt::format("node {} ends: {}", context.options.node, why));
  Writer body;
  wire::encode(body, wire::NodeOrder{wire::OrderKind::complaint, 0, why});
  for (env::LinkId link : context.peers.links(wire::PeerKind::mgm))
    context.send(link, wire::Type::node_order, body.view());
}

// --- NDB's requests

void start_node(Context& context, Session& s, const Request& r) {
  Order order{.kind = wire::OrderKind::start,
              .nodes = {static_cast<NodeId>(std::clamp<std::int64_t>(r.number("node"), 0, UINT16_MAX))}};
  context.answer(s, Reply("start reply").failed(give_order(context, &order)).done());
}

void start_all(Context& context, Session& s, const Request&) {
  Order order{.kind = wire::OrderKind::start, .nodes = {}, .whole = true};
  for (const auto& [id, n] : context.seen->nodes) {
    if (n.type == meta::NodeType::data && connected(context, n) && n.state == meta::NodeState::down)
      order.nodes.push_back(id);
  }
  const Failure f = give_order(context, &order);
  context.answer(s, Reply("start reply").failed(f).key("started", order.ordered).done());
}

void stop_node(Context& context, Session& s, const Request& r) {
  Order order{.kind = wire::OrderKind::stop, .nodes = {}};
  order.abort = r.number("abort") != 0;
  order.force = r.number("force") != 0;
  Failure f = parse_nodes(r.text("node"), &order.nodes);
  if (!f) f = give_order(context, &order);
  Reply reply("stop reply");
  reply.failed(f).key("stopped", order.ordered);
  if (r.command->name == "stop v2") reply.key("disconnect", order.disconnect ? 1 : 0);
  context.answer(s, reply.done());
}

void stop_all(Context& context, Session& s, const Request& r) {
  Order order{.kind = wire::OrderKind::stop, .nodes = {}, .whole = true};
  const std::string_view what = r.text("stop", "db");
  if (what.find("db") != std::string_view::npos) add_running(context, wire::PeerKind::data, &order.nodes);
  if (what.find("mgm") != std::string_view::npos) add_running(context, wire::PeerKind::mgm, &order.nodes);
  Reply reply("stop reply");
  reply.failed(give_order(context, &order)).key("stopped", order.ordered);
  if (r.has("stop")) reply.key("disconnect", order.disconnect ? 1 : 0);
  context.answer(s, reply.done());
}

void restart_node(Context& context, Session& s, const Request& r) {
  Order order{.kind = wire::OrderKind::restart, .nodes = {}};
  if (r.number("initialstart") != 0) order.kind = wire::OrderKind::restart_initial;
  order.nostart = r.number("nostart") != 0;
  order.abort = r.number("abort") != 0;
  order.force = r.number("force") != 0;
  Failure f = parse_nodes(r.text("node"), &order.nodes);
  if (!f) f = give_order(context, &order);
  Reply reply("restart reply");
  reply.failed(f).key("restarted", order.ordered);
  if (r.command->name == "restart node v2") reply.key("disconnect", order.disconnect ? 1 : 0);
  context.answer(s, reply.done());
}

void restart_all(Context& context, Session& s, const Request& r) {
  Order order{.kind = wire::OrderKind::restart, .nodes = all_nodes(context, meta::NodeType::data), .whole = true};
  if (r.number("initialstart") != 0) order.kind = wire::OrderKind::restart_initial;
  order.nostart = r.number("nostart") != 0;
  const Failure f = give_order(context, &order);
  context.answer(s, Reply("restart reply").failed(f).key("restarted", order.ordered).done());
}

// --- our own

void ndb_stop_node(Context& context, Session& s, const Request& r) {
  Order order{.kind = wire::OrderKind::stop, .nodes = {}};
  order_nodes(context, s, r, std::move(order), "stopped");
}
void ndb_restart_node(Context& context, Session& s, const Request& r) {
  Order order{.kind = wire::OrderKind::restart, .nodes = {}};
  if (r.number("initial") != 0) order.kind = wire::OrderKind::restart_initial;
  order.nostart = r.number("nostart") != 0;
  order_nodes(context, s, r, std::move(order), "restarted");
}
void ndb_start_node(Context& context, Session& s, const Request& r) {
  order_nodes(context, s, r, Order{.kind = wire::OrderKind::start, .nodes = {}}, "started");
}

// From a data node that ends before it has made its link.
void ndb_report_failure(Context& context, Session& s, const Request& r) {
  constexpr std::size_t kBytesKept = 1024;
  const auto id = static_cast<NodeId>(std::clamp<std::int64_t>(r.number("node"), 0, UINT16_MAX));
  const meta::Node* n = newest_catalog(context).node(id);
  Failure f = control::Peers::check_server(s.identity.get(), id);
  if (!f && (n == nullptr || n->type != meta::NodeType::data))
    f = {Error::no_such_node, fmt::format("no data node {} in the configuration", r.number("node"))};
  if (!f && connected(context, *n)) f = {Error::in_use, fmt::format("another process runs as node {}", id)};
  if (!f) note_end(context, id, std::string(r.text("text").substr(0, kBytesKept)));
  context.complain(s, r, f);
}

}  // namespace ndb::mgmt
