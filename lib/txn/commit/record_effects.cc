#include "txn/commit/record_effects.h"

#include "base/probe.h"

namespace ndb::txn {

namespace {

void keep_prepared(Replica& r, const RecordHead& head, Bytes body) {
  if (body.size() < sizeof(Anchor)) return;
  Prepared& q = r.prepared.make(head.txn());
  q.set(load<Anchor>(body.data()), store::own_changes(head, body));
  if (head.pieced != 0) q.changes = r.pieces.take();
}

// Stores the participants that a decide record lists.
void keep_decision(Replica& r, const RecordHead& head, Bytes body) {
  Reader in(body);
  const std::uint16_t n = in.u16();
  if (n == 0) return;
  Decided& d = r.decided.make(head.txn());
  d.reset();
  d.epoch = head.epoch;
  for (std::uint16_t i = 0; i < n && !in.bad(); i++) {
    const TableId table = in.u32();
    d.participants.push_back({table, in.u16()});
  }
}

// Fetches the rows of the next changes, whose index slots are in the cache by now.
constexpr int kRowsFetchedTogether = 8;
[[gnu::noinline]] void prefetch_changed_rows(const Replica& r, Bytes changes) {
  ChangeView c;
  for (int i = 0; i < kRowsFetchedTogether && next_change(changes, &c); i++) r.rows.prefetch_row(c.head.hash);
}

}  // namespace

bool RecordEffects::show(Replica& r, Sequence sequence, const RecordHead& head, Bytes body, const Pending& pending,
                         Slice slice) {
  NDB_CHECK(head.pieced == 0 || r.pieces.complete(head, body));
  replicas_.before_changes(r, head.epoch);
  if (pending.straight) {
    participant_.show_straight(pending.branch, body.substr(sizeof(Change)), sequence);
    return true;
  }
  if (pending.branch != 0)
    return head.kind == RecordKind::prepare || participant_.show(pending.branch, sequence, slice);
  const Bytes changes = r.changes_shown_by(head, body);
  if (changes.empty() && !drops_buckets(head)) return true;
  // A former primary may still hold uncommitted rows with the same keys.
  if (r.undoing > 0 && !participant_.finish_undoing(r, slice)) return false;
  if (drops_buckets(head)) {
    RowMoves::drop_buckets(r, body);
    return true;
  }
  return apply_changes(r, changes, sequence, head.kind == RecordKind::rows, slice);
}

// arrived: the rows come from another fragment; a transaction here may hold their keys.
bool RecordEffects::apply_changes(Replica& r, Bytes changes, Sequence sequence, bool arrived, Slice slice) {
  constexpr int kChangesAhead = 16;  // whose index slots are prefetched
  ChangeView c;
  store::KeyBuffer buffer;
  Bytes rest = changes.substr(std::exchange(r.shown_bytes, 0));
  Bytes ahead = rest;
  ChangeView a;
  next_change(ahead, &a);  // Replication has prefetched the first one
  const auto fetch_next = [&] {
    if (ahead.empty() || !next_change(ahead, &a)) return false;
    r.rows.prefetch(a.head.hash);
    r.rows.prefetch_sum(a.head.hash);
    return true;
  };
  for (int i = 0; i < kChangesAhead && fetch_next(); i++) {
  }
  for (std::size_t left = rest.size(), done = 0; next_change(rest, &c); left = rest.size()) {
    if (slice.over()) {
      NDB_PROBE("txn.record_goes_on_later");
      r.shown_bytes = changes.size() - left;
      return false;
    }
    fetch_next();
    if (++done % kRowsFetchedTogether == 0) prefetch_changed_rows(r, rest);
    if (c.head.kind == ChangeKind::put) {
      const Bytes key = r.table.shape.key_of(c.image, buffer);
      if (arrived && participant_.put_under_writer(r, c, key, sequence)) continue;
      if (replicas_.put(r, key, c.head.hash, c.image, sequence) != Error::ok) context_.out_of_memory = true;
    } else if (c.head.kind == ChangeKind::remove) {
      r.rows.remove(c.key, c.head.hash);
    }
  }
  return true;
}

// A primary needs its index again only to remove a row.
void RecordEffects::commit(Replica& r, const Run& run) {
  const bool own = !run.branches.empty();
  for (const store::SingleWrite& w : run.writes) {
    if (!own || w.removes) r.rows.prefetch(w.hash);
  }
  for (const store::SingleWrite& w : run.writes) r.rows.prefetch_sum(w.hash);
  for (const store::SingleWrite& w : run.writes) r.outcomes.put(w.txn, Outcome::committed, context_.now);
  own ? participant_.commit_straight(r, run) : apply_writes(r, run);
}

[[gnu::flatten]] void RecordEffects::apply_writes(Replica& r, const Run& run) {
  for (const store::SingleWrite& w : run.writes) r.rows.prefetch_row(w.hash);
  store::KeyBuffer buffer;
  Sequence sequence = run.first;
  for (const store::SingleWrite& w : run.writes) {
    replicas_.before_changes(r, run.epoch);
    if (w.removes) {
      r.rows.remove(w.bytes, w.hash);
    } else if (replicas_.put(r, r.table.shape.key_of(w.bytes, buffer), w.hash, w.bytes, sequence) != Error::ok) {
      context_.out_of_memory = true;
    }
    sequence++;
  }
}

void RecordEffects::drop_pieces(Replica& r) {
  store::SharedBuffer changes = r.pieces.take();
  replicas_.retire(changes);
}

void RecordEffects::update_transactions(Replica& r, const RecordHead& head, Bytes body) {
  switch (head.kind) {
    case RecordKind::write:
      r.outcomes.put(head.txn(), Outcome::committed, context_.now);
      return;
    case RecordKind::prepare:
      keep_prepared(r, head, body);
      return;
    case RecordKind::commit:
    case RecordKind::abort:
      if (Prepared* q = r.prepared.find(head.txn())) replicas_.retire(q->changes);
      r.prepared.erase(head.txn());
      return;
    case RecordKind::decide:
      r.outcomes.put(head.txn(), Outcome::committed, context_.now);
      keep_decision(r, head, body);
      if (r.is_primary()) coordinator_.watch_decisions(r);
      return;
    case RecordKind::decide_abort:
      std::erase(r.forbidden, head.txn());
      r.outcomes.put(head.txn(), Outcome::aborted, context_.now);
      return;
    case RecordKind::forget:
      r.decided.erase(head.txn());
      return;
    case RecordKind::piece:
      work::add_bytes(8 * body.size());  // to pages that are new
      if (head.changes == 0) drop_pieces(r);
      r.pieces.add(body);
      return;
    case RecordKind::rows:
    case RecordKind::drop:
      return;
    case RecordKind::outcomes: {
      Reader in(body);
      r.outcomes.merge(in, context_.now);
      return;
    }
  }
}

void RecordEffects::committed(Replica& r, const RecordHead& head, Bytes body, const Pending& pending) {
  update_transactions(r, head, body);
  if (head.pieced != 0) drop_pieces(r);
  if (pending.tag != 0) moves_.record_ended(r.ref, pending.tag, true);
  if (pending.branch == 0) return;
  if (head.kind == RecordKind::write) {
    participant_.write_committed(pending.branch, head.epoch);
  } else if (head.kind == RecordKind::prepare) {
    participant_.prepare_committed(pending.branch);
  } else if (head.kind == RecordKind::commit) {
    participant_.commit_committed(pending.branch);
  } else if (head.kind == RecordKind::decide) {
    coordinator_.decided(participant_.decide_committed(pending.branch));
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
