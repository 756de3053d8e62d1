#include "txn/replication/replication.h"

#include <algorithm>
#include <array>
#include <set>

#include "base/probe.h"
#include "base/text.h"

namespace ndb::txn {

namespace {
constexpr std::size_t kAhead = 16;  // records whose rows are prefetched together

// The first change that becomes visible with a record, at a replica that applies it from its bytes.
bool first_visible(const Replica& r, const RecordHead& h, Bytes body, Change* change) {
  body = r.changes_shown_by(h, body);
  if (body.size() < sizeof(Change)) return false;
  *change = load<Change>(body.data());
  return true;
}

// Prefetches what the next few records will change. A primary needs its index again only to remove a row.
void prefetch_changes(const Replica& r, Sequence upto) {
  std::array<std::uint64_t, kAhead> hashes;
  std::size_t n = 0;
  Bytes rest = r.buffer.view(r.buffer.begin()), body;
  RecordHead h;
  for (auto left = std::min<Sequence>(upto - r.committed, kAhead); left > 0 && next_record(rest, &h, &body); left--) {
    Change c;
    if (!first_visible(r, h, body, &c)) continue;
    if (!r.is_primary() || c.kind == ChangeKind::remove) r.rows.prefetch(c.hash);
    r.rows.prefetch_sum(hashes[n++] = c.hash);
  }
  for (std::size_t i = 0; i < n && !r.is_primary(); i++) r.rows.prefetch_row(hashes[i]);
}

// The position in the stream buffer after this record, which is committed or later.
std::uint64_t position_after(const Replica& r, Sequence sequence) {
  std::uint64_t at = r.buffer.begin();
  Bytes rest = r.buffer.view(at);
  for (Sequence i = r.committed; i < sequence; i++) {
    RecordHead h;
    Bytes body;
    NDB_CHECK(next_record(rest, &h, &body));
    at += h.bytes;
  }
  return at;
}

// Skips the records from number `first` on that the replica holds already. Returns the number of the next one.
Sequence skip_held(const Replica& r, Sequence first, Bytes* records) {
  Bytes held = r.buffer.view(position_after(r, first - 1)), rest = *records, body;
  for (RecordHead h; next_record(rest, &h, &body); *records = rest, first++) {
    if (first <= r.committed) continue;
    if (!held.starts_with(records->substr(0, h.bytes))) break;
    held.remove_prefix(h.bytes);
  }
  return first;
}
}  // namespace

// ---- the primary

Sequence Replication::append(Replica& r, const NewRecord& record, Bytes body) {
  NDB_CHECK(r.is_primary());
  RecordHead h{};
  h.bytes = static_cast<std::uint32_t>(sizeof h + (record.anchor ? sizeof(Anchor) : 0) + body.size());
  h.kind = record.kind;
  h.pieced = record.pieced;
  h.changes = static_cast<std::uint16_t>(std::min<std::uint32_t>(record.changes, 0xffff));
  h.session = record.txn.session;
  h.number = record.txn.number;
  h.epoch = record.epoch != 0 ? record.epoch : context_.epoch;
  context_.top = std::max(context_.top, Epoch{h.epoch});
  Writer& w = r.buffer.tail();
  w.put(h);
  if (record.anchor) w.put(*record.anchor);
  w.raw(body);
  appended(r);
  if (record.branch != 0 || record.tag != 0) r.pending.push_back({r.appended, record.branch, false, record.tag});
  return r.appended;
}

void Replication::append(Replica& r, const store::SingleWrite& w, std::uint32_t straight_branch) {
  NDB_CHECK(r.is_primary());
  put_record(w, context_.top = context_.epoch, r.buffer.tail());
  appended(r);
  r.pending.push_back({r.appended, straight_branch, true, 0});
}

inline void Replication::appended(Replica& r) {
  r.appended++;
  context_.counters.stream_records++;
  space_.count(r);
  mark_dirty(r);
  unmarked_.add(r);
  unsettled_.add(r);
}

void Replication::send_stream(Replica& r, RemoteReplica& p) {
  Writer& w = context_.writer_to(p.node);
  const std::size_t at = wire::begin_message(w, wire::Type::stream, p.worker, context_.worker);
  w.put(Stream{r.ref.table, r.ref.fragment, 0, r.group_view, p.sent_sequence + 1, r.committed});
  w.u32(static_cast<std::uint32_t>(r.appended - p.sent_sequence));
  w.raw(r.buffer.view(p.sent));
  wire::end_message(w, at);
  p.sent = r.buffer.end();
  p.sent_sequence = r.appended;
  p.told_committed = r.committed;
}

void Replication::flush() {
  while (Replica* r = dirty_.take()) {
    if (!r->is_primary()) continue;
    for (RemoteReplica& p : r->remotes) {
      if (streams_to(p) && p.sent_sequence < r->appended && context_.can_reach(p.node)) send_stream(*r, p);
    }
    advance(*r);  // when no other replica counts, it commits now, which may make other streams dirty
  }
  while (Replica* r = acks_.take()) {
    context_.send(r->primary, r->primary_worker, wire::Type::stream_ack, acknowledgement(*r));
  }
}

// Commits the records that every counting replica has acknowledged and that were sent to every replica being filled,
// since the buffer drops committed records. (An acknowledgement may arrive in the step in which a fill begins.)
void Replication::advance(Replica& r) {
  Sequence stable = r.appended;
  for (const RemoteReplica& p : r.remotes) {
    if (p.counts) {
      stable = std::min(stable, p.acked);
    } else if (streams_to(p) && p.sent_sequence < stable) {
      NDB_PROBE("txn.commit_waits_for_filling_peer");
      stable = p.sent_sequence;
      mark_dirty(r);
    }
  }
  if (stable > r.committed) {
    commit_to(r, stable);
    const bool untold = std::any_of(r.remotes.begin(), r.remotes.end(),
                                    [&](const RemoteReplica& p) { return p.told_committed < r.committed; });
    if (untold) untold_.add(r);
    if (untold && tell_commits_at_ == kNever) tell_commits_at_ = context_.now + 5 * kMillisecond;
  }
  if (r.role == Role::takeover) listener_->takeover_advances(r);
}

void Replication::on_time() {
  if (context_.now >= tell_commits_at_) tell_committed();
}

void Replication::tell_committed() {
  tell_commits_at_ = kNever;
  while (Replica* r = untold_.take()) {
    if (!r->is_primary()) continue;
    for (RemoteReplica& p : r->remotes) {
      if (streams_to(p) && p.told_committed < r->committed && context_.can_reach(p.node)) send_stream(*r, p);
    }
  }
}

void Replication::on_ack(const StreamAck& a, NodeId from) {
  Replica* r = replicas_.find({a.table, a.fragment});
  if (r == nullptr || !r->is_primary() || a.group_view != r->group_view) return;
  RemoteReplica* p = r->remote(from);
  if (p == nullptr) return;
  p->visible = std::max(p->visible, Sequence{a.committed});
  if (a.followed < r->group_view || a.held <= p->acked || a.held > p->sent_sequence) return;
  p->acked = a.held;
  if (p->counts) advance(*r);
}

void Replication::on_resume(const StreamAck& a, NodeId from) {
  Replica* r = replicas_.find({a.table, a.fragment});
  if (r == nullptr || a.group_view > r->group_view) {
    // It is not sent again, so none may be lost. A node's newer one replaces its older one.
    auto [i, end] = early_resumes_.equal_range({a.table, a.fragment});
    while (i != end)
      i = i->second.first == from && i->second.second.group_view <= a.group_view ? early_resumes_.erase(i)
                                                                                 : std::next(i);
    early_resumes_.insert({{a.table, a.fragment}, {from, a}});
    return;
  }
  RemoteReplica* p = r->is_primary() && a.group_view == r->group_view ? r->remote(from) : nullptr;
  if (p == nullptr) return;
  // A backup may know that more is committed than a new primary does. The primary holds those records, too.
  p->visible = std::max(p->visible, Sequence{a.committed});
  // A backup that has not followed this primary yet may still hold the old primary's records after the takeover point,
  // whose sequence numbers this primary may have reused.
  const Sequence ours = a.followed < r->takeover_view ? r->takeover_end : r->appended;
  Sequence held = std::min(Sequence{a.held}, ours);
  if (held < r->committed) {  // only a joining replica can lack committed records: it must be filled again
    NDB_PROBE("txn.resume_behind_commit");
    context_.log(env::Severity::warning,
                 fmt::format("node {} resumes a stream before records that are committed", from));
    return;
  }
  // After an interrupted takeover, even earlier numbers may stand for other records there. So it compares them all.
  if (a.followed < r->group_view) held = std::clamp(Sequence{a.committed}, r->committed, held);
  p->resumed_on = context_.link_number(from);
  p->acked = held;
  p->sent = position_after(*r, held);
  p->sent_sequence = held;
  if (context_.can_reach(p->node)) send_stream(*r, *p);  // even when empty: the backup drops its surplus records
  advance(*r);
}

// ---- every replica

// As far as this step has time: a backup may learn at once that thousands of records are committed.
void Replication::commit_to(Replica& r, Sequence upto) {
  constexpr std::uint64_t kBytesAtLeast = 8u << 10;
  const std::uint64_t from = r.buffer.begin();
  NDB_CHECK(upto <= r.appended);
  Sequence fetched = 0;
  while (r.committed < upto && (r.buffer.begin() < from + kBytesAtLeast || !context_.step_full())) {
    const auto kind = load<RecordKind>(r.buffer.view(r.buffer.begin()).data() + offsetof(RecordHead, kind));
    if (kind == RecordKind::write && commit_run(r, upto)) continue;
    if (r.committed >= fetched) {
      prefetch_changes(r, upto);
      fetched = r.committed + kAhead;
    }
    if (!commit_next(r, Slice(context_))) break;
  }
  if (r.committed < upto) {
    NDB_PROBE("txn.commits_go_on_later");
    r.late_upto = upto;
    late_.add(r);
    context_.continue_soon();
  }
  space_.count(r);
  listener_->all_committed();
}

// Commits the single writes at the front of the stream together. False: there is none, or they need more care.
bool Replication::commit_run(Replica& r, Sequence upto) {
  constexpr std::size_t kBytesEnough = 16u << 10;
  if (r.shown_in_part || r.undoing != 0 || recorder_.log().read_by_any()) return false;
  const Bytes records = r.buffer.view(r.buffer.begin());
  const Epoch epoch = load<RecordHead>(records.data()).epoch;
  const bool own = !r.pending.empty();
  const std::size_t most = std::min<Sequence>(upto - r.committed, Run::kWritesMax);
  std::array<store::SingleWrite, Run::kWritesMax> writes;
  std::array<std::uint32_t, Run::kWritesMax> branches;
  std::size_t n = 0;
  Bytes rest = records;
  for (auto p = r.pending.begin(); n < most && records.size() - rest.size() < kBytesEnough; n++) {
    if (own && (p == r.pending.end() || !p->straight || p->sequence != r.committed + 1 + n)) break;
    if (!next_single_write(rest, epoch, &writes[n])) break;
    if (own) branches[n] = (p++)->branch;
  }
  if (n == 0) return false;
  const Run run{r.committed + 1, epoch, {writes.data(), n}, {branches.data(), own ? n : 0}};
  const std::size_t bytes = records.size() - rest.size();
  r.committed += n;
  r.pending.erase(r.pending.begin(), r.pending.begin() + std::ssize(run.branches));
  listener_->commit(r, run);
  persistence_.log(r, run);
  work::add_bytes(2 * bytes);
  r.buffer.release(r.buffer.begin() + bytes);
  return true;
}

// A record counts as committed, and is logged, after its last slice. Checkpoints, backups and fills that see only some
// of its rows therefore get the whole record afterwards.
// Without a slice, the rows stay as they are.
[[gnu::always_inline]] inline bool Replication::commit_next(Replica& r, std::optional<Slice> slice) {
  const Bytes records = r.buffer.view(r.buffer.begin());
  Bytes rest = records;
  RecordHead head;
  Bytes body;
  NDB_CHECK(next_record(rest, &head, &body));
  const bool awaited = !r.pending.empty() && r.pending.front().sequence == r.committed + 1;
  const Pending pending = awaited ? r.pending.front() : Pending{};
  r.shown_in_part = slice && r.recorded_bytes == 0 && !listener_->show(r, r.committed + 1, head, body, pending, *slice);
  r.shown_in_part = r.shown_in_part || !recorder_.record(r, head, body);
  if (r.shown_in_part) return false;
  r.committed++;
  if (awaited) r.pending.pop_front();
  // A new primary may repeat its predecessor's commit record. Feeds expect a `prepare` for each one in the log.
  const bool repeated = head.kind == RecordKind::commit && r.prepared.find(head.txn()) == nullptr;
  if (head.kind == RecordKind::rows) {
    persistence_.log_copies(r, head, records.substr(0, head.bytes));
  } else if (!repeated) {
    persistence_.log(r, r.committed, head.epoch, records.substr(0, head.bytes));
  }
  work::add_bytes(2 * std::uint64_t{head.bytes});  // for the redo log: summed and copied
  listener_->committed(r, head, body, pending);
  r.buffer.release(r.buffer.begin() + head.bytes);
  return true;
}

void Replication::continue_commits() {
  work::Doing doing("committing");
  for (std::size_t n = late_.size(); n > 0; n--) {
    Replica& r = *late_.take();
    if (r.is_primary()) {
      advance(r);
      continue;
    }
    if (r.late_upto > r.committed) commit_to(r, std::min(r.late_upto, r.appended));
    if (r.late_upto != 0) acks_.add(r);  // also if follow_commit() has done the rest
  }
}

// Drops the records from `first` on.
void Replication::cut(Replica& r, Sequence first) {
  NDB_CHECK(first > r.committed + r.shown_in_part);
  const std::uint64_t at = position_after(r, first - 1);
  std::vector<RecordHead> dropped;
  Bytes rest = r.buffer.view(at);
  RecordHead head;
  Bytes body;
  while (next_record(rest, &head, &body)) dropped.push_back(head);
  NDB_CHECK(first + dropped.size() == r.appended + 1);
  r.buffer.cut(at);
  r.appended = first - 1;
  space_.count(r);
  for (std::size_t i = dropped.size(); i-- > 0;) {
    Pending pending;
    if (!r.pending.empty() && r.pending.back().sequence == first + i) {
      pending = r.pending.back();
      r.pending.pop_back();
    }
    listener_->withdrawn(r, dropped[i], pending);
  }
}

// ---- a backup

void Replication::on_stream(const wire::Message& m, NodeId from) {
  if (m.body.size() < sizeof(Stream) + 4) return;
  const auto s = load<Stream>(m.body.data());
  const auto count = load<std::uint32_t>(m.body.data() + sizeof s);
  Bytes records = m.body.substr(sizeof s + 4);
  Replica* r = replicas_.find({s.table, s.fragment});
  if (r == nullptr || r->is_primary() || r->primary != from || s.group_view != r->group_view) return;
  if (r->role == Role::joining && !r->resumed) return;  // its fill has not begun
  const Sequence first = s.first <= r->appended ? skip_held(*r, s.first, &records) : s.first;
  if (first <= r->appended) {  // the primary of this view never had the records from there on
    NDB_PROBE("txn.cut_stream");
    cut(*r, first);
  }
  if (first != r->appended + 1) {
    resume(*r);
    return;
  }
  r->followed = s.group_view;
  // Check the records first: damaged ones must not get into the buffer.
  Bytes rest = records;
  RecordHead h;
  Bytes body;
  std::uint32_t n = 0;
  for (; next_record(rest, &h, &body); n++) context_.top = std::max(context_.top, Epoch{h.epoch});
  if (first + n != s.first + count || !rest.empty()) {
    context_.log(env::Severity::error, "damaged replication stream, ignored");
    return;
  }
  if (r->role == Role::joining && !r->filled && !space_.fits(records.size() + n * RedoSpace::kEntryBytes)) {
    listener_->overrun(*r);
    return;
  }
  r->buffer.tail().raw(records);
  r->appended += n;
  space_.count(*r);
  const Sequence upto = std::min<Sequence>(s.committed, r->appended);
  if (r->held_upto) {
    r->held_upto = upto;
  } else if (upto > r->committed) {
    commit_to(*r, upto);
  }
  acks_.add(*r);  // also without news: a primary drops acknowledgements until it knows of their view
}

void Replication::complete_state(Replica& r, Bytes records, bool holds) {
  store::each_record(records, [&](const RecordHead& head, Bytes body, Bytes record) {
    persistence_.log(r, r.committed, context_.epoch, record);
    listener_->committed(r, head, body, {});
  });
  if (holds || !r.held_upto) return;
  const Sequence upto = std::min(*std::exchange(r.held_upto, {}), r.appended);
  if (upto <= r.committed) return;
  NDB_PROBE("txn.records_waited_for_state");
  commit_to(r, upto);
  acks_.add(r);
}

StreamAck Replication::acknowledgement(const Replica& r) const {
  return {r.ref.table, r.ref.fragment, space_.share_to_send(), r.group_view, r.appended, r.committed, r.followed};
}

void Replication::resume(const Replica& r) {
  context_.send(r.primary, r.primary_worker, wire::Type::stream_resume, acknowledgement(r));
}

// One message to each: the share concerns this worker, not a fragment.
void Replication::tell_sources() {
  std::set<std::pair<NodeId, WorkerId>> told;
  for (const Replica& r : replicas_) {
    if (told.size() == space_.other_sources()) return;
    if (r.is_primary() || r.primary == 0 || !told.emplace(r.primary, r.primary_worker).second) continue;
    context_.send(r.primary, r.primary_worker, wire::Type::stream_ack, acknowledgement(r));
  }
}

void Replication::on_message(const wire::Message& m, NodeId from) {
  const auto type = static_cast<wire::Type>(m.type);
  if (type == wire::Type::stream) {
    on_stream(m, from);
  } else if (m.body.size() >= sizeof(StreamAck)) {
    const auto a = load<StreamAck>(m.body.data());
    space_.set_share(from, m.from, a.share);
    type == wire::Type::stream_resume ? on_resume(a, from) : on_ack(a, from);
  }
}

// ---- roles

void Replication::lead(Replica& r, const std::vector<NodeId>& backups) {
  NDB_CHECK(r.is_primary());
  wake_resumes(r);
  r.remotes.clear();
  for (const NodeId n : backups) {
    RemoteReplica p;
    p.node = n;
    p.worker = context_.catalog->worker(*context_.catalog->node(n), r.ref.fragment);
    p.counts = true;
    p.acked = p.sent_sequence = r.committed;
    p.sent = r.buffer.begin();
    r.remotes.push_back(p);
  }
  unmarked_.add(r);
  marked_.add(r);
  unsettled_.add(r);
  space_.count(r);
  mark_dirty(r);
  advance(r);
}

void Replication::count(Replica& r, RemoteReplica& p) {
  p.counts = true;
  marked_.add(r);
}

void Replication::follow(Replica& r) {
  NDB_CHECK(r.role == Role::backup);
  wake_resumes(r);
  r.remotes.clear();
  r.resumed = true;
  space_.count(r);
  resume(r);
}

void Replication::reset(Replica& r, Sequence committed) {
  // A fill logs only what differs from the rows in memory, so the log must have all of those.
  while (r.shown_in_part) commit_next(r, Slice::whole(context_));
  if (!r.pending.empty()) cut(r, r.committed + 1);
  r.buffer.reset();
  r.pending.clear();
  r.appended = r.committed = committed;
  r.late_upto = 0;
  r.held_upto.reset();
  space_.count(r);
}

// Feeds and backups still get the records that are known to be committed.
void Replication::forget(Replica& r) {
  while (r.committed < std::min(r.late_upto, r.appended)) commit_next(r, std::nullopt);
  reset(r, r.committed);
  for (ReplicaList* list : {&dirty_, &acks_, &untold_, &late_, &unmarked_, &marked_, &unsettled_}) list->remove(r);
}

void Replication::wake_resumes(const Replica& r) {
  for (auto [i, end] = early_resumes_.equal_range(r.ref); i != end;) due_resumes_.insert(early_resumes_.extract(i++));
}

void Replication::view_changed() {
  for (const auto& [ref, resume] : std::exchange(due_resumes_, {})) on_resume(resume.second, resume.first);
  std::erase_if(early_resumes_, [&](const auto& resume) {  // of dropped tables
    return resume.first.table < context_.catalog->next_table && context_.catalog->table(resume.first.table) == nullptr;
  });
}

void Replication::node_up(NodeId node) {
  const meta::Node *self = context_.catalog->node(context_.node), *other = context_.catalog->node(node);
  if (context_.roles_settled && self != nullptr && other != nullptr && self->group != other->group) return;
  resuming_[node] = {};
  continue_resuming();
}

// Until its turn, a replica looks to its primary like one whose message is under way.
void Replication::continue_resuming() {
  constexpr std::uint64_t kResumeUnits = 4;
  for (Slice slice(context_); !resuming_.empty() && !slice.over();) {
    auto& [node, at] = *resuming_.begin();
    const Replica* r = replicas_.next(&at);
    if (r == nullptr) {
      resuming_.erase(resuming_.begin());
      continue;
    }
    work::add(kResumeUnits);
    const bool follows = r->role == Role::backup || (r->role == Role::joining && r->filled);
    if (follows && r->primary == node) resume(*r);
  }
}

// ---- reads at backups

bool Replication::is_unsettled(const Replica& r) {
  const auto is_behind = [&](const RemoteReplica& p) { return p.counts && p.visible < r.committed; };
  if (r.role != Role::primary) return r.role == Role::takeover;
  return r.committed < r.appended || !r.prepared.empty() || std::ranges::any_of(r.remotes, is_behind);
}

bool Replication::follow_commit(Replica& r, Sequence upto) {
  if (r.role != Role::backup) return false;
  if (r.committed < upto && upto <= r.appended && r.followed == r.group_view) commit_to(r, upto);
  return r.committed >= upto;
}

// ---- epochs

void Replication::mark_epoch() {
  to_mark_ = unmarked_.size();
  mark_some();
  flush();
  tell_committed();
}

// After a change of view, all streams have to be marked. A late mark only includes more records.
void Replication::mark_some() {
  for (std::uint32_t n = 4 * context_.tables_at_once; to_mark_ > 0 && n > 0; to_mark_--, n--) {
    Replica* r = unmarked_.take();
    if (r == nullptr || !r->is_primary()) continue;
    r->mark = r->appended;
    marked_.add(*r);
  }
}

bool Replication::marks_visible() {
  mark_some();
  std::uint32_t left = 4 * context_.tables_at_once;
  const bool open = marked_.drop_until([&](const Replica& r) {
    const bool behind = std::any_of(r.remotes.begin(), r.remotes.end(),
                                    [&](const RemoteReplica& p) { return p.counts && p.visible < r.mark; });
    return --left == 0 || (r.is_primary() && (behind || r.committed < r.mark));
  });
  if (left == 0 || to_mark_ > 0) context_.continue_soon();
  return !open && to_mark_ == 0;
}

}  // namespace ndb::txn
