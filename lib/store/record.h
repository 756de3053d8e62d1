// Records of a fragment's replication stream (docs/FORMATS.md). The same bytes are sent to the backups, kept in a
// buffer until they are committed, and written to the redo log. A record's sequence number is its position in the
// stream, from 1. It is not stored: the message that carries records gives the number of the first one.
//
//   record head, 32 bytes    u32 bytes in all · u8 kind · u8 0 · u16 changes · u64 session · u64 number · u64 epoch
//   prepare: then the anchor u32 table · u16 fragment · u16 0
//   decide: then u16 n, and n participants u32 table · u16 fragment each
//   write, prepare, decide, rows, drop: then changes (store/change.h)
#pragma once
#include <algorithm>

#include "base/bytes.h"
#include "base/ids.h"
#include "store/change.h"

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
};

#pragma pack(push, 1)
struct RecordHead {
  std::uint32_t bytes;
  RecordKind kind;
  std::uint8_t reserved;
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

// The state of a replica, in a checkpoint or the redo log, begins with its prepared transactions. Calls
// f(TxnId, Anchor, Bytes changes) for each.
template <class F>
void read_prepared(Reader& state, F f) {
  for (std::uint32_t n = state.u32(); n > 0 && !state.bad(); n--) {
    const auto txn = state.get<TxnId>();
    const auto anchor = state.get<Anchor>();
    f(txn, anchor, state.bytes32());
  }
}

// The anchor's own changes in the body of a `decide` record.
inline Bytes changes_of_decision(Bytes body) {
  const std::size_t participants = body.size() < 2 ? 0 : load<std::uint16_t>(body.data());
  return body.substr(std::min(body.size(), 2 + participants * 6));
}

}  // namespace ndb::store
