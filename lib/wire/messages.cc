#include "wire/messages.h"

namespace ndb::wire {

void encode(Writer& w, const Hello& h) {
  w.u32(h.protocol);
  w.u64(h.cluster_id);
  w.bytes32(h.cluster_name);
  w.u8(static_cast<std::uint8_t>(h.kind));
  w.u16(h.node);
  w.u64(h.raft_id);
  w.u32(h.incarnation);
  w.u64(h.session);
  w.u16(h.port);
  w.u8(h.workers);
  w.u64(h.view);
  if (h.worker_links != 0) w.u8(h.worker_links);
}
bool decode(Reader& r, Hello* h) {
  h->protocol = r.u32();
  h->cluster_id = r.u64();
  h->cluster_name = r.text();
  h->kind = static_cast<PeerKind>(r.u8());
  h->node = r.u16();
  h->raft_id = r.u64();
  h->incarnation = r.u32();
  h->session = r.u64();
  h->port = r.u16();
  h->workers = r.u8();
  h->view = r.u64();
  h->worker_links = r.bad() || r.done() ? std::uint8_t{0} : r.u8();
  return !r.bad() && h->kind <= PeerKind::mgm && h->node <= limits::kNodeIdMax &&
         h->worker_links <= limits::kWorkersMax;
}

namespace {
void encode_nodes(Writer& w, const std::vector<NodeId>& nodes) {
  w.u16(static_cast<std::uint16_t>(nodes.size()));
  for (NodeId n : nodes) w.u16(n);
}
bool decode_nodes(Reader& r, std::vector<NodeId>* nodes) {
  const std::uint16_t count = r.u16();
  if (count > limits::kNodeIdMax) return false;
  nodes->clear();
  for (std::uint16_t i = 0; i < count && !r.bad(); i++) nodes->push_back(r.u16());
  return true;
}
}  // namespace

static void encode(Writer& w, const BackupProgress& p) {
  w.u64(p.backup);
  w.u32(p.attempt);
  w.u8(static_cast<std::uint8_t>(p.stage));
  w.u64(p.epoch);
  w.u64(p.rows);
  w.u64(p.changes);
  w.u64(p.bytes);
  w.u16(static_cast<std::uint16_t>(p.error));
  w.bytes32(p.detail);
}
static bool decode(Reader& r, BackupProgress* p) {
  p->backup = r.u64();
  p->attempt = r.u32();
  p->stage = static_cast<BackupStage>(r.u8());
  p->epoch = r.u64();
  p->rows = r.u64();
  p->changes = r.u64();
  p->bytes = r.u64();
  p->error = static_cast<Error>(r.u16());
  p->detail = r.text();
  return !r.bad() && p->stage <= BackupStage::written;
}

void encode(Writer& w, const Heartbeat& h) {
  w.u16(h.node);
  w.u32(h.incarnation);
  w.u64(h.sent);
  w.u64(h.version);
  w.u64(h.oldest_open);
  w.u64(h.restored);
  w.u64(h.durable_wanted);
  w.u64(h.memory_used);
  w.u64(h.memory_total);
  w.u64(h.rows);
  w.u8(h.phase);
  w.u8(h.percent);
  w.u32(h.left_s);
  w.bytes32(h.doing);
  w.u32(h.longest_step_us);
  w.bytes32(h.longest_step);
  encode_nodes(w, h.nowait);
  const bool indexing = h.handover || h.disk.version != 0 || !h.indexing.empty();
  const bool backup = indexing || h.backup.stage != BackupStage::none;
  const bool clients = backup || !h.clients.empty();
  if (clients || !h.awaited.empty()) encode_nodes(w, h.awaited);
  if (clients) encode_nodes(w, h.clients);
  if (backup) encode(w, h.backup);
  if (!indexing) return;
  w.u16(static_cast<std::uint16_t>(h.indexing.size()));
  for (TableId t : h.indexing) w.u32(t);
  if (h.disk.version != 0) encode(w, h.disk);
  if (!h.handover) return;
  if (h.disk.version == 0) w.u64(0);  // in the place of the report
  w.u8(h.handover->owes_checkpoint ? 1 : 0);
  w.u64(h.handover->feed_position);
  if (h.reach) w.u64(*h.reach);
}
bool decode(Reader& r, Heartbeat* h) {
  h->node = r.u16();
  h->incarnation = r.u32();
  h->sent = r.u64();
  h->version = r.u64();
  h->oldest_open = r.u64();
  h->restored = r.u64();
  h->durable_wanted = r.u64();
  h->memory_used = r.u64();
  h->memory_total = r.u64();
  h->rows = r.u64();
  h->phase = r.u8();
  h->percent = r.u8();
  h->left_s = r.u32();
  h->doing = r.text();
  h->longest_step_us = r.u32();
  h->longest_step = r.text();
  h->awaited.clear();
  h->clients.clear();
  if (!decode_nodes(r, &h->nowait)) return false;
  for (std::vector<NodeId>* nodes : {&h->awaited, &h->clients}) {
    if (!r.bad() && !r.done() && !decode_nodes(r, nodes)) return false;
  }
  h->backup = {};
  if (!r.bad() && !r.done() && !decode(r, &h->backup)) return false;
  h->indexing.clear();
  const std::uint16_t indexing = r.bad() || r.done() ? std::uint16_t{0} : r.u16();
  if (indexing > Heartbeat::kIndexingTold) return false;
  for (std::uint16_t i = 0; i < indexing && !r.bad(); i++) h->indexing.push_back(r.u32());
  h->disk = {};
  h->handover.reset();
  const bool no_report = !r.bad() && !r.done() && Reader(r).u64() == 0;
  if (no_report) r.u64();
  if (!no_report && !r.bad() && !r.done() && !decode(r, &h->disk)) return false;
  if (no_report || (!r.bad() && !r.done())) h->handover = Handover{r.u8() != 0, r.u64()};
  h->reach.reset();
  if (!r.bad() && !r.done()) h->reach = r.u64();
  return !r.bad() && h->node != 0 && h->node <= limits::kNodeIdMax;
}

void encode(Writer& w, const HeartbeatOk& h) {
  w.u64(h.sent);
  w.u64(h.lease_ns);
  w.u64(h.leader_number);
  w.u32(h.left_s);
  w.u8(h.in_vain ? 1 : 0);
  w.bytes32(h.waiting);
  if (h.target) w.put(*h.target);
}
bool decode(Reader& r, HeartbeatOk* h) {
  h->sent = r.u64();
  h->lease_ns = r.u64();
  h->leader_number = r.u64();
  h->left_s = r.u32();
  h->in_vain = r.u8() != 0;
  h->waiting = r.text();
  h->target.reset();
  if (r.left() > 0) h->target = r.get<RestartTarget>();
  return !r.bad();
}

void encode(Writer& w, const EpochOrder& o) {
  w.u64(o.round);
  w.u64(o.epoch);
  w.u8(static_cast<std::uint8_t>(o.step));
  w.u64(o.time_ms);
  w.u64(o.view);
  if (o.must_be_new) w.u8(o.has_joiner ? 1 : 0);
}
bool decode(Reader& r, EpochOrder* o) {
  o->round = r.u64();
  o->epoch = r.u64();
  o->step = static_cast<EpochStep>(r.u8());
  o->time_ms = r.u64();
  o->view = r.u64();
  o->must_be_new = r.left() > 0;
  o->has_joiner = o->must_be_new && r.u8() != 0;
  return !r.bad() && o->step >= EpochStep::enter && o->step <= EpochStep::flush;
}
void encode(Writer& w, const EpochReport& o) {
  w.u16(o.node);
  w.u32(o.incarnation);
  w.u64(o.round);
  w.u64(o.now);
  w.u64(o.filled);
  w.u8(static_cast<std::uint8_t>(o.step));
  if (o.is_visible) w.u8(1);
}
bool decode(Reader& r, EpochReport* o) {
  o->node = r.u16();
  o->incarnation = r.u32();
  o->round = r.u64();
  o->now = r.u64();
  o->filled = r.u64();
  o->step = static_cast<EpochStep>(r.u8());
  o->is_visible = r.left() > 0 && r.u8() != 0;
  return !r.bad() && o->step >= EpochStep::enter && o->step <= EpochStep::flush;
}

void encode(Writer& w, const NodeOrder& o) {
  w.u8(static_cast<std::uint8_t>(o.kind));
  w.u32(o.request);
  w.bytes32(o.text);
}
bool decode(Reader& r, NodeOrder* o) {
  o->kind = static_cast<OrderKind>(r.u8());
  o->request = r.u32();
  o->text = r.text();
  return !r.bad() && o->kind >= OrderKind::stop && o->kind <= OrderKind::complaint;
}

}  // namespace ndb::wire
