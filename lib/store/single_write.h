// The most common record of a stream: a whole transaction that puts or removes one row. Runs of them are committed
// together, and the redo log packs them (docs/FORMATS.md):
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
  const auto n = static_cast<std::uint16_t>(w.bytes.size());
  const auto bytes = static_cast<std::uint32_t>(w.record_bytes());
  char* p = to.extend(bytes);
  save(p, RecordHead{bytes, RecordKind::write, 0, 1, w.txn.session, w.txn.number, epoch});
  p += sizeof(RecordHead);
  save(p, w.removes ? Change{ChangeKind::remove, 0, n, 0, w.hash}
                    : Change{ChangeKind::put, w.inserts ? kInserts : std::uint8_t{0}, 0, n, w.hash});
  std::memcpy(p + sizeof(Change), w.bytes.data(), n);
}

void pack(std::span<const SingleWrite> run, Writer& to);

// Takes the next write of a packed run. `w` holds the one before, or zeros. False: at the end, or the rest is damaged
// (then `rest` is not empty).
bool unpack_next(Bytes& rest, SingleWrite* w);

}  // namespace ndb::store
