// Committed changes outside a stream: in backups, in archives and on their way to readers (docs/internals/FORMATS.md).
//
//   entry head, 40 bytes   u32 bytes in all · u8 kind · u8 flags · u16 fragment · u32 table · u32 0 · u64 epoch ·
//                          u64 session · u64 number, then changes as in a stream record (store/change.h)
#pragma once
#include "base/bytes.h"
#include "base/ids.h"
#include "store/change.h"

namespace ndb::feed {

enum class EntryKind : std::uint8_t {
  changes = 1,    // of one transaction in one fragment, decided in `epoch`
  arrived = 2,    // rows that a reorganisation brought to this fragment, as they were in `epoch`
  complete = 3,   // every change of `epoch` and of earlier ones precedes this entry; `number`: its time in ms
  defined = 4,    // the definition of a table that is new or has changed (meta::encode)
  dropped = 5,    // the table is gone
  databases = 6,  // all databases as they are from now on (meta::encode)
  event = 7,      // of the journal of definitions (meta::encode)
  writes = 8,     // of a redo log, never stored: a packed run of transactions (store/single_write.h)
};
inline constexpr std::uint8_t kMoving = 1;    // rows of the table are moving: other fragments may have the same changes
inline constexpr std::uint8_t kBackedUp = 2;  // the running backup takes this fragment from this worker

#pragma pack(push, 1)
struct EntryHead {
  std::uint32_t bytes = 0;
  EntryKind kind = EntryKind::changes;
  std::uint8_t flags = 0;
  FragmentId fragment = 0;
  TableId table = 0;
  std::uint32_t reserved = 0;
  Epoch epoch = 0;
  std::uint64_t session = 0;
  std::uint64_t number = 0;
  FragmentRef ref() const { return {table, fragment}; }
  TxnId txn() const { return {session, number}; }
};
static_assert(sizeof(EntryHead) == 40);
#pragma pack(pop)

inline void put_entry(Writer& w, EntryHead head, Bytes body) {
  head.bytes = static_cast<std::uint32_t>(sizeof head + body.size());
  w.put(head);
  w.raw(body);
}

// The next entry of a run; false at the end or when the rest is damaged (then `rest` is not empty).
inline bool next_entry(Bytes& rest, EntryHead* h, Bytes* changes) {
  if (rest.size() < sizeof(EntryHead)) return false;
  *h = load<EntryHead>(rest.data());
  if (h->bytes < sizeof(EntryHead) || h->bytes > rest.size()) return false;
  *changes = rest.substr(sizeof(EntryHead), h->bytes - sizeof(EntryHead));
  rest.remove_prefix(h->bytes);
  return true;
}

}  // namespace ndb::feed
