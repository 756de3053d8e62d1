// What the nodes hold of some tables' fragments: asked for `ndb describe table`, and before an alteration. The
// fragments of a node that does not answer in time are unknown.
#include <algorithm>

#include "base/text.h"
#include "mgmt/backup_search.h"
#include "mgmt/commands.h"
#include "mgmt/report.h"

namespace ndb::mgmt {

namespace {

constexpr Time kGatherTime = 2 * kSecond;

}  // namespace

bool order_report(Context& context, NodeId node, std::uint32_t request, const std::string& order) {
  const env::LinkId link = context.peers.link_of(node);
  if (link == 0) return false;
  Writer body;
  wire::encode(body, wire::NodeOrder{wire::OrderKind::report, request, order});
  context.send(link, wire::Type::node_order, body.view());
  return true;
}

// `order`: "tables", with the ids of those whose fragments are asked for; "now"; or "file" and a name.
Waiting& ask_nodes(Context& context, Session& s, const Request& r, const std::vector<NodeId>& nodes,
                   const std::string& order) {
  Waiting& w = context.wait(s, r, context.now + kGatherTime);
  w.kind = Waiting::Kind::gather;
  w.gather = std::make_unique<Gather>();
  w.gather->request = context.orders.next_request++;
  for (NodeId node : nodes) {
    if (!w.gather->missing.contains(node) && order_report(context, node, w.gather->request, order))
      w.gather->missing.insert(node);
  }
  return w;
}

void gather(Context& context, Session& s, const Request& r, std::vector<TableId> tables) {
  std::vector<NodeId> nodes;
  for (const auto& [id, node] : context.seen->nodes) {
    if (node.group != kNoGroup) nodes.push_back(id);
  }
  std::string order = "tables";
  for (TableId t : tables) order += fmt::format(" {}", t);
  Gather& g = *ask_nodes(context, s, r, nodes, order).gather;
  for (TableId t : tables) g.tables[t];
}

void on_node_report(Context& context, env::LinkId link, Bytes body) {
  Reader r(body);
  const std::uint32_t request = r.u32();
  const std::string text = r.text();
  if (!r.done()) return;
  context.backups.on_report(context.now, context.peers.node_of(link), request, text);
  context.sizes.on_report(context.peers.node_of(link), request, text);
  for (auto& w : context.sessions.waiting()) {
    if (w->search && w->search->request == request)
      on_backup_search_report(w->search.get(), context.peers.node_of(link), text);
    if (w->done || !w->gather || w->gather->request != request) continue;
    const NodeId node = context.peers.node_of(link);
    if (w->gather->missing.erase(node) == 0) continue;
    w->gather->heard.insert(node);
    if (w->gather->status) {
      read_fresh(text, node, &w->gather->fresh);
      continue;
    }
    if (text.starts_with("file_exists=")) w->gather->files[node] = text;
    if (!w->gather->live.empty()) {
      w->gather->differs |= !was_told(text, w->gather->live);
      read_fresh(text, node, &w->gather->fresh);
    }
    read_replicas(text, node, &w->gather->tables);
  }
}

void tell_started_with(Context& context, env::LinkId link) {
  if (context.options.started_with.empty()) return;
  Writer body;
  body.u32(0);
  body.bytes32(fmt::format("{}\n", fmt::join(context.options.started_with, "\n")));
  context.send(link, wire::Type::node_report, body.view());
}

void on_started_with(Context& context, env::LinkId link, Bytes body) {
  Reader r(body);
  (void)r.u32();
  const std::string text = r.text();
  if (!r.done()) return;
  const std::vector<std::string_view> lines = split_words(text, "\n");
  context.orders.started_with[context.peers.node_of(link)] = {lines.begin(), lines.end()};
}

void finish_gather(Context& context, Waiting& w) {
  w.done = true;
  Session* s = context.sessions.find(w.link, w.session);
  if (s == nullptr) return;
  if (w.request.command->name.ends_with(" member")) return finish_change_member(context, *s, w);
  if (w.gather->status) {
    answer_status(context, *s, w.request, &w.gather->fresh);
    return;
  }
  if (!w.gather->live.empty()) {
    finish_live(context, *s, w.request, *w.gather);
    return;
  }
  if (w.request.command->name == "ndb change disk objects") return finish_disk_change(context, *s, w);
  if (w.request.command->name == "ndb redefine table") return finish_redefine(context, *s, w);
  if (w.request.command->name == "ndb create table") return finish_create_copy(context, *s, w);
  const auto& [id, replicas] = *w.gather->tables.begin();
  const meta::Table* table = context.seen->table(id);
  if (table == nullptr) {
    context.complain(*s, w.request, {Error::no_such_table, "the table has just been dropped"});
    return;
  }
  Reply reply(reply_header(w.request));
  context.answer(
      *s, reply.ok().key("version", context.seen->version).done_json(table_json(*context.seen, *table, replicas)));
}

}  // namespace ndb::mgmt
