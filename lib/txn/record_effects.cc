#include "txn/record_effects.h"

#include "base/probe.h"

namespace ndb::txn {

namespace {

void keep_prepared(Replica& r, const RecordHead& head, Bytes body) {
  if (body.size() < sizeof(Anchor)) return;
  r.prepared.make(head.txn()).set(load<Anchor>(body.data()), body.substr(sizeof(Anchor)));
}

// Stores the participants that a decide record lists. Returns the rest of it: the anchor's own changes.
Bytes keep_decision(Replica& r, const RecordHead& head, Bytes body, Time now) {
  r.outcomes.put(head.txn(), Outcome::committed, now);
  Reader in(body);
  if (const std::uint16_t n = in.u16(); n > 0) {
    Decided& d = r.decided.make(head.txn());
    d.reset();
    d.epoch = head.epoch;
    for (std::uint16_t i = 0; i < n && !in.bad(); i++) {
      const TableId table = in.u32();
      d.participants.push_back({table, in.u16()});
    }
  }
  return body.substr(body.size() - in.left());
}

}  // namespace

// arrived: the rows come from another fragment; a transaction here may hold their keys.
void RecordEffects::apply_changes(Replica& r, Bytes changes, Sequence sequence, bool arrived) {
  constexpr int kChangesAhead = 8;  // whose index slots are prefetched
  ChangeView c;
  store::KeyBuffer buffer;
  Bytes ahead = changes;
  ChangeView a;
  for (int i = 0; i < kChangesAhead && next_change(ahead, &a); i++) r.rows.prefetch(a.head.hash);
  while (next_change(changes, &c)) {
    if (next_change(ahead, &a)) r.rows.prefetch(a.head.hash);
    if (c.head.kind == ChangeKind::put) {
      const Bytes key = r.table.shape.key_of(c.image, buffer);
      if (arrived && participant_.put_under_writer(r, c, key, sequence)) continue;
      if (replicas_.put(r, key, c.head.hash, c.image, sequence) != Error::ok) context_.out_of_memory = true;
    } else if (c.head.kind == ChangeKind::remove) {
      r.rows.remove(c.key, c.head.hash);
    }
  }
}

void RecordEffects::apply(Replica& r, Sequence sequence, const RecordHead& head, Bytes body) {
  switch (head.kind) {
    case RecordKind::write:
      r.outcomes.put(head.txn(), Outcome::committed, context_.now);
      apply_changes(r, body, sequence);
      return;
    case RecordKind::prepare:
      keep_prepared(r, head, body);
      return;
    case RecordKind::commit:
      if (const Prepared* q = r.prepared.find(head.txn())) apply_changes(r, q->changes, sequence);
      r.prepared.erase(head.txn());
      return;
    case RecordKind::abort:
      r.prepared.erase(head.txn());
      return;
    case RecordKind::decide:
      apply_changes(r, keep_decision(r, head, body, context_.now), sequence);
      if (r.is_primary()) coordinator_.watch_decisions(r);
      return;
    case RecordKind::decide_abort:
      std::erase(r.forbidden, head.txn());
      r.outcomes.put(head.txn(), Outcome::aborted, context_.now);
      return;
    case RecordKind::forget:
      r.decided.erase(head.txn());
      return;
    case RecordKind::rows:
    case RecordKind::drop:
      apply_changes(r, body, sequence, true);
      return;
    case RecordKind::outcomes: {
      Reader in(body);
      r.outcomes.merge(in, context_.now);
      return;
    }
  }
}

void RecordEffects::committed(Replica& r, Sequence sequence, const RecordHead& head, Bytes body,
                              const Pending& pending) {
  const std::uint32_t branch = pending.branch;
  if (branch == 0) {
    apply(r, sequence, head, body);
    if (pending.tag != 0) moves_.record_ended(r.ref, pending.tag, true);
  } else if (head.kind == RecordKind::write) {
    r.outcomes.put(head.txn(), Outcome::committed, context_.now);
    participant_.write_committed(branch, sequence, head.epoch);
  } else if (head.kind == RecordKind::prepare) {
    keep_prepared(r, head, body);
    participant_.prepare_committed(branch);
  } else if (head.kind == RecordKind::commit) {  // its changes are visible already
    participant_.commit_committed(branch);
    r.prepared.erase(head.txn());
  } else if (head.kind == RecordKind::decide) {
    keep_decision(r, head, body, context_.now);
    if (r.is_primary()) coordinator_.watch_decisions(r);
    coordinator_.decided(participant_.decide_committed(branch, sequence));
  }
}

void RecordEffects::withdrawn(Replica& r, const RecordHead& head, const Pending& pending) {
  if (head.kind == RecordKind::commit || head.kind == RecordKind::abort) {
    if (Prepared* q = r.prepared.find(head.txn())) q->resolved = false;
  }
  if (pending.tag != 0) moves_.record_ended(r.ref, pending.tag, false);
  if (pending.branch == 0) return;
  if (head.kind == RecordKind::decide) {
    coordinator_.decision_withdrawn(participant_.decide_withdrawn(pending.branch));
  } else {
    participant_.withdrawn(pending.branch);
  }
}

// Its primary may be waiting for it: it asks for rows again soon.
void RecordEffects::overrun(Replica& r) {
  NDB_PROBE("txn.joining_overrun");
  fill_receiver_.restart(r);
  context_.next_round = context_.now;
}

}  // namespace ndb::txn
