// The most common record of a stream: a whole transaction that puts or removes one row. Runs of them are committed
// together, and the redo log packs them (docs/internals/FORMATS.md):
//
//   u8 marks · u64 session and u64 number, or u8 step from the number before · u16 bytes, unless they are the same as
//   before · u64 hash · the image or, of a removed row, the key
#pragma once
#include <span>

#include "store/record.h"

namespace ndb::store {

struct SingleWrite {
  TxnId txn;
  std::uint64_t hash;
  Bytes bytes;  // the image, or the key of a removed row
  bool removes;
  bool inserts;

  ChangeView change() const {
    const auto n = static_cast<std::uint16_t>(bytes.size());
    if (removes) return {{ChangeKind::remove, 0, n, 0, hash}, bytes, {}};
    return {{ChangeKind::put, inserts ? kInserts : std::uint8_t{0}, 0, n, hash}, {}, bytes};
  }
  std::size_t change_bytes() const { return sizeof(Change) + bytes.size(); }
  std::size_t record_bytes() const { return sizeof(RecordHead) + change_bytes(); }
};

// Takes the first of these records, if it is a single write of this epoch and has no before-image.
inline bool next_single_write(Bytes& records, Epoch epoch, SingleWrite* w) {
  constexpr std::size_t kHeads = sizeof(RecordHead) + sizeof(Change);
  if (records.size() < kHeads) return false;
  const auto h = load<RecordHead>(records.data());
  const auto c = load<Change>(records.data() + sizeof h);
  if (h.kind != RecordKind::write || h.pieced != 0 || h.changes != 1 || h.epoch != epoch) return false;
  const bool removes = c.kind == ChangeKind::remove;
  const std::size_t n = removes ? c.key_bytes : c.image_bytes;
  if ((!removes && c.kind != ChangeKind::put) || (c.flags & ~kInserts) != 0) return false;
  if (n != std::size_t{c.key_bytes} + c.image_bytes) return false;
  if (h.bytes != kHeads + n || h.bytes > records.size() || n > UINT16_MAX) return false;
  *w = {h.txn(), c.hash, {records.data() + kHeads, n}, removes, c.flags != 0};
  records.remove_prefix(h.bytes);
  return true;
}

inline void put_record(const SingleWrite& w, Epoch epoch, Writer& to) {
  const auto bytes = static_cast<std::uint32_t>(w.record_bytes());
  char* p = to.extend(bytes);
  save(p, RecordHead{bytes, RecordKind::write, 0, 1, w.txn.session, w.txn.number, epoch});
  p += sizeof(RecordHead);
  save(p, w.change().head);
  std::memcpy(p + sizeof(Change), w.bytes.data(), w.bytes.size());
}

enum PackedMarks : std::uint8_t {
  kPackedRemove = 1,
  kPackedInsert = 2,
  kNamesTxn = 4,
  kNamesLength = 8,
  kMarksEnd = 16
};

void pack(std::span<const SingleWrite> run, Writer& to);

// Takes the next write of a packed run. `w` holds the one before, or zeros. False: at the end, or the rest is damaged
// (then `rest` is not empty).
[[gnu::always_inline]] inline bool unpack_next(Bytes& rest, SingleWrite* w) {
  Reader in(rest);
  const std::uint8_t marks = in.u8();
  w->removes = (marks & kPackedRemove) != 0;
  w->inserts = (marks & kPackedInsert) != 0;
  w->txn = (marks & kNamesTxn) != 0 ? in.get<TxnId>() : TxnId{w->txn.session, w->txn.number + in.u8()};
  const std::size_t length = (marks & kNamesLength) != 0 ? in.u16() : w->bytes.size();
  w->hash = in.u64();
  w->bytes = in.raw(length);
  if (in.bad() || marks >= kMarksEnd) return false;
  rest = in.raw(in.left());
  return true;
}

}  // namespace ndb::store
