// Values for running processes only, until their next start (`ndb set live`).
//
//  * of a data node: memory and time-outs of transactions. The named nodes apply them.
//  * of the whole cluster: leases and epochs, which the leader of the metadata log uses, whichever node that is, and
//    the levels of the cluster log, which the management servers use. Every data node and management server is told.
#include <algorithm>

#include "base/text.h"
#include "config/image.h"
#include "mgmt/commands.h"

namespace ndb::mgmt {

namespace {

std::string live_parameters() {
  std::string all;
  for (const config::Parameter& p : config::parameters()) {
    if (p.kind == config::Kind::ndbd && config::can_be_live(p.name))
      all += (all.empty() ? "" : ", ") + std::string(p.name);
  }
  return all;
}

// What to do instead.
std::string not_live(std::string_view name, const config::Parameter* p) {
  const std::string text = "'" + std::string(name) + "' cannot be changed in running nodes only";
  const std::string these = "; these can: " + live_parameters();
  if (p == nullptr) return text + these;
  if (!p->used()) return text + ": it is accepted but not used here" + these;
  if (p->restart == config::Restart::online)
    return text + ": set it in the configuration, which takes effect at once" + these;
  return text + ": set it in the configuration and restart the nodes ('ndb-mgm rolling-restart --pending')" + these;
}

// The data nodes that have to be told, and whose value it is.
Failure live_nodes(const Context& context, const Request& r, const config::Parameter& p, std::vector<NodeId>* nodes) {
  const bool all = r.text("nodes") == "all";
  if (config::one_for_all_nodes(p.name) && !all) {
    return {Error::illegal_change, std::string(p.name) + " has one value for the whole cluster; do not name nodes"};
  }
  if (all)
    *nodes = all_nodes(context, meta::NodeType::data);
  else if (Failure f = parse_nodes(r.text("nodes"), nodes))
    return f;
  if (nodes->empty()) return {Error::no_contact, "no contact with any data node"};
  for (NodeId id : *nodes) {
    const meta::Node* n = context.seen->node(id);
    const std::string who = fmt::format("node {}", id);
    if (n == nullptr || n->type != meta::NodeType::data) return {Error::no_such_node, "no data " + who};
    if (!connected(context, *n)) return {Error::no_contact, "no contact with " + who};
  }
  return {};
}

// The value in its one spelling, checked as the configuration would be.
Failure live_value(const Context& context, const Request& r, const config::Parameter& p,
                   const std::vector<NodeId>& nodes, std::string* value) {
  if (context.seen->config() == nullptr) return {Error::not_ready, context.core.not_confirmed()};
  if (!r.has("value")) return {};
  config::Config config = config::from_image(*context.seen->config()).config;
  const auto problems = config::set_parameter(config, config::Kind::ndbd, nodes, p.name, r.text("value"));
  if (config::has_errors(problems)) return {Error::illegal_change, problems.front().text};
  *value = config::effective(config, *config.find(nodes.front()), p.name);
  return {};
}

bool sets_memory(const Request& r) {
  return r.command->name == "ndb set live" && same_name(r.text("name"), "DataMemory") && r.has("value") &&
         r.number("keep") == 0;
}

// By the nodes' answers to this very request: their periodic reports may be a second old.
Failure check_memory_grows(const std::vector<NodeId>& nodes, const Gather& g, std::uint64_t bytes) {
  for (const NodeId id : nodes) {
    const auto now = g.fresh.nodes.find(id);
    const auto ordered = g.memory_ordered.find(id);
    if (now == g.fresh.nodes.end())
      return {Error::no_contact, fmt::format("node {} does not say how much DataMemory it has", id)};
    if (bytes < now->second.memory_total || (ordered != g.memory_ordered.end() && bytes < ordered->second))
      return {Error::illegal_change, fmt::format("the DataMemory of node {} can only grow while it runs", id)};
  }
  return {};
}

// Other requests that are under way may have asked the nodes before this order.
void note_memory(Context& context, const std::vector<NodeId>& nodes, std::uint64_t bytes) {
  for (auto& w : context.sessions.waiting()) {
    if (w->done || !w->gather || !sets_memory(w->request)) continue;
    for (const NodeId id : nodes) w->gather->memory_ordered[id] = bytes;
  }
}

void tell_live(Context& context, Session& s, const Request& r, const config::Parameter& p,
               const std::vector<NodeId>& nodes, const std::string& value, bool changed) {
  const bool keep = r.number("keep") != 0;
  const std::string text = (keep ? "?" : "") + std::string(p.name) + "=" + value;
  Writer body;
  wire::encode(body, wire::NodeOrder{wire::OrderKind::set_parameter, context.orders.next_request++, text});
  for (NodeId id : nodes) context.send(context.peers.link_of(id), wire::Type::node_order, body.view());
  const std::string what = std::string(p.name) + (value.empty() ? " is as configured again"
                                                  : keep        ? " keeps its value until its next start"
                                                                : " is " + value + " until its next start");
  if (config::one_for_all_nodes(p.name)) {
    for (env::LinkId link : context.peers.links(wire::PeerKind::mgm))  // one may have restarted, and have lost it
      context.send(link, wire::Type::node_order, body.view());
    context.core.set_live(text);
    if (changed || keep) context.log.add(env::Severity::info, kInfo, 0, "the cluster: " + what);
  } else if (changed || keep) {
    for (NodeId id : nodes) context.log.add(env::Severity::info, kInfo, id, fmt::format("node {}: {}", id, what));
  }
  context.answer(s, Reply(reply_header(r)).ok().key("applied", nodes.size()).key("changed", changed ? 1 : 0).done());
}

}  // namespace

void ndb_set_live(Context& context, Session& s, const Request& r) {
  const config::Parameter* p = config::find_parameter(config::Kind::ndbd, r.text("name"));
  if (p == nullptr || !config::can_be_live(p->name)) {
    context.complain(s, r, {Error::illegal_change, not_live(r.text("name"), p)});
    return;
  }
  std::vector<NodeId> nodes;
  std::string value;
  Failure f = live_nodes(context, r, *p, &nodes);
  if (!f) f = live_value(context, r, *p, nodes, &value);
  if (f) {
    context.complain(s, r, f);
    return;
  }
  if (r.number("dry_run") != 0 && !sets_memory(r)) return context.answer(s, Reply(reply_header(r)).ok().done());
  // Each process knows its own live values, and forgets them when it restarts.
  const std::string name(p->name), line = name + "=" + value;
  Gather& g = *ask_nodes(context, s, r, nodes, "now").gather;
  g.live = "live." + line;
  g.differs = config::one_for_all_nodes(name) && context.plane.live().line(name) != (value.empty() ? "" : line);
}

// `text`: the report of a node; `line`: "live.<name>=<value>", without a value when it was told none.
bool was_told(std::string_view text, std::string_view line) {
  const std::string_view name = line.substr(0, line.find('=') + 1);
  for (std::string_view each : split_words(text, "\n")) {
    if (each.starts_with(name)) return each == line;
  }
  return name == line;
}

void finish_live(Context& context, Session& s, const Request& r, const Gather& g) {
  const config::Parameter* p = config::find_parameter(config::Kind::ndbd, r.text("name"));
  std::vector<NodeId> nodes;
  Failure f = live_nodes(context, r, *p, &nodes);  // one may have gone since
  const std::string value = g.live.substr(g.live.find('=') + 1);
  if (!f && sets_memory(r)) f = check_memory_grows(nodes, g, config::to_number(value));
  if (f) {
    context.complain(s, r, f);
    return;
  }
  if (r.number("dry_run") != 0) return context.answer(s, Reply(reply_header(r)).ok().done());
  if (sets_memory(r)) note_memory(context, nodes, config::to_number(value));
  tell_live(context, s, r, *p, nodes, value, g.differs || !g.missing.empty());
}

}  // namespace ndb::mgmt
