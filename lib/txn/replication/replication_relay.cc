// Relays. In a group of two, the backup is the first to know that every replica holds a record. So the primary lets it
// send the message that waits for this, which saves one hop, or two if the message is for the backup's own node.
//
//   primary ── stream, stream_relay ──▶ backup ── the message ──▶ its receiver
//
// The backup forwards it only if it holds the record in the primary's view. Every later primary then has the record and
// commits it, exactly as after an acknowledgement. A relay may be lost, so its sender needs another way, too.
#include "base/probe.h"
#include "txn/replication/replication.h"

namespace ndb::txn {

bool Replication::can_relay(const Replica& r, NodeId to, bool is_awaited) const {
  constexpr std::uint32_t kOpenWhenQuiet = 16;  // beyond that, batches are more important than the time of one commit
  if (!is_awaited && context_.open > kOpenWhenQuiet) return false;
  if (to == context_.node || r.remotes.size() != 1) return false;
  const RemoteReplica& backup = r.remotes.front();
  return backup.counts && streams_to(backup) && context_.can_reach(backup.node) && context_.in_sync(backup.node);
}

void Replication::relay(Replica& r, Context::Member to, wire::Type type, Bytes body) {
  NDB_CHECK(r.remotes.size() == 1);
  NDB_CHECK(r.remotes.front().counts);
  RemoteReplica& backup = r.remotes.front();
  if (backup.sent_sequence < r.appended) send_stream(r, backup);
  Writer& w = context_.writer_to(backup.node);
  const std::size_t at = wire::begin_message(w, wire::Type::stream_relay, backup.worker, context_.worker);
  w.put(StreamRelay{r.ref.table, r.ref.fragment, r.group_view, r.appended, to.node, to.worker, type});
  w.raw(body);
  wire::end_message(w, at);
}

void Replication::on_relay(Bytes message, NodeId from) {
  Reader in(message);
  const auto relay = in.get<StreamRelay>();
  const Replica* r = in.bad() ? nullptr : replicas_.find({relay.table, relay.fragment});
  if (r == nullptr || r->role != Role::backup || r->primary != from) return;
  if (r->group_view != relay.group_view || r->followed != relay.group_view || r->appended < relay.held) return;
  if (relay.type < wire::Type::branch_reply || relay.type > wire::Type::branch_abort) return;
  if (!context_.in_sync(relay.node) || !context_.can_reach(relay.node)) return;
  NDB_PROBE("txn.message_relayed");
  Writer& w = context_.writer_to(relay.node);
  const std::size_t at = wire::begin_message(w, relay.type, relay.worker, context_.worker);
  w.raw(in.raw(in.left()));
  wire::end_message(w, at);
}

}  // namespace ndb::txn
