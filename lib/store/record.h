// Records of a fragment's replication stream (docs/internals/FORMATS.md). The same bytes are sent to the backups, kept
// in a buffer until they are committed, and written to the redo log. A record's sequence number is its position in the
// stream, from 1. It is not stored: the message that carries records gives the number of the first one.
//
//   record head, 32 bytes   u32 bytes in all · u8 kind · u8 pieced · u16 changes · u64 session · u64 number · u64 epoch
//   prepare: then the anchor, u32 table · u16 fragment · u16 0
//   decide: then u16 n, and n participants u32 table · u16 fragment each
//   write, prepare, decide, rows, drop: then changes (store/change.h)
//   piece: then u32 bytes of the changes in the pieces before it, and changes
//
// The changes of a large write, prepare or decide record go ahead of it in pieces, between the records of small
// transactions. The record itself is *pieced*: in place of its changes it has their length, a u32. A stream has pieces
// of one transaction at a time; a piece with nothing before it drops those that no record has used.
#pragma once
#include <algorithm>

#include "base/bytes.h"
#include "base/ids.h"
#include "store/change.h"
#include "store/shared_buffer.h"

namespace ndb::store {

enum class RecordKind : std::uint8_t {
  write = 1,    // a transaction on this fragment alone: the record is its commit
  prepare = 2,  // a branch of a transaction whose decision is in the anchor's stream
  commit = 3,   // the decision about that branch, as is `abort`
  abort = 4,
  decide = 5,        // in the anchor's stream: committed; carries the anchor's own changes
  decide_abort = 6,  // aborted for good: a later commit of this transaction is forbidden
  rows = 7,          // rows that arrived from another fragment; no transaction
  drop = 8,          // rows that left for another fragment; no transaction
  forget = 9,        // in the anchor's stream: every participant shows the decision
  outcomes = 10,     // outcomes of transactions that were anchored in a fragment whose rows came here; no transaction
  piece = 11,
};

#pragma pack(push, 1)
struct RecordHead {
  std::uint32_t bytes;
  RecordKind kind;
  std::uint8_t pieced;
  std::uint16_t changes;  // 0xffff = more than fit the field: count by walking
  std::uint64_t session;
  std::uint64_t number;
  Epoch epoch;  // write, decide: of the decision; commit: the same as its decide record's
  TxnId txn() const { return {session, number}; }
};
static_assert(sizeof(RecordHead) == 32);
struct Anchor {
  std::uint32_t table = 0;
  std::uint16_t fragment = 0;
  std::uint16_t reserved = 0;
  FragmentRef ref() const { return {table, fragment}; }
};
static_assert(sizeof(Anchor) == 8);
#pragma pack(pop)

// The next record of a run of records; false at the end or when the rest is damaged (then `rest` is not empty).
// `body`: what follows the head.
inline bool next_record(Bytes& rest, RecordHead* h, Bytes* body) {
  if (rest.size() < sizeof(RecordHead)) return false;
  *h = load<RecordHead>(rest.data());
  if (h->bytes < sizeof(RecordHead) || h->bytes > rest.size()) return false;
  *body = rest.substr(sizeof(RecordHead), h->bytes - sizeof(RecordHead));
  rest.remove_prefix(h->bytes);
  return true;
}

// Of a run of records that complete the state of a replica (txn/redo/state_rest.h); 0 if it holds anything else.
inline std::size_t count_state_records(Bytes records) {
  std::size_t n = 0;
  Bytes body;
  for (RecordHead h; next_record(records, &h, &body); n++) {
    if (h.kind != RecordKind::piece && h.kind != RecordKind::prepare && h.kind != RecordKind::outcomes) return 0;
  }
  return records.empty() ? n : 0;
}

// Calls f(RecordHead, Bytes body, Bytes record) for each record of a run.
template <class F>
void each_record(Bytes records, F f) {
  Bytes body;
  for (RecordHead h; next_record(records, &h, &body);) f(h, body, Bytes(body.data() - sizeof h, h.bytes));
}

// What follows the anchor or the participants in the body of a write, prepare or decide record.
inline Bytes own_changes(const RecordHead& head, Bytes body) {
  std::size_t before = head.kind == RecordKind::prepare ? sizeof(Anchor) : 0;
  if (head.kind == RecordKind::decide) before = 2 + (body.size() < 2 ? 0 : load<std::uint16_t>(body.data())) * 6u;
  return body.substr(std::min(body.size(), before));
}

// The changes in the pieces that a reader of a stream has seen, and that no record has used yet.
class Pieces {
 public:
  // The body of a piece. It is ignored if the reader has missed one before it.
  void add(Bytes body) {
    Reader in(body);
    const std::uint32_t before = in.u32();
    if (before != changes_.size()) clear();
    if (before == changes_.size()) changes_.append(in.raw(in.left()));
  }
  // Whether these are all pieces of this pieced record.
  bool complete(const RecordHead& head, Bytes body) const {
    return Reader(own_changes(head, body)).u32() == changes_.size();
  }
  Bytes view() const { return changes_.view(); }
  const SharedBuffer& changes() const { return changes_; }
  SharedBuffer take() { return std::exchange(changes_, {}); }
  void set(Bytes changes) {
    clear();
    changes_.append(changes);
  }
  void clear() { changes_.clear(); }

 private:
  SharedBuffer changes_;
};

// The state of a replica, in a checkpoint or the redo log, begins with its prepared transactions. Calls
// f(TxnId, Anchor, Bytes changes) for each. An entry whose anchor is in table 0 holds the pieces instead.
template <class F>
void read_prepared(Reader& state, Pieces* pieces, F f) {
  pieces->clear();
  for (std::uint32_t n = state.u32(); n > 0 && !state.bad(); n--) {
    const auto txn = state.get<TxnId>();
    const auto anchor = state.get<Anchor>();
    anchor.table == 0 ? pieces->set(state.bytes32()) : f(txn, anchor, state.bytes32());
  }
}

}  // namespace ndb::store
