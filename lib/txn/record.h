// The records of streams (store/record.h), as transactions name them.
#pragma once
#include <span>

#include "store/record.h"
#include "store/single_write.h"

namespace ndb::txn {

using store::Anchor;
using store::Change;
using store::ChangeKind;
using store::ChangeView;
using store::next_change;
using store::next_record;
using store::RecordHead;
using store::RecordKind;

// A `drop` record without changes names whole buckets. Its body is this, and then a bit for each bucket.
struct DroppedHashes {
  std::uint32_t first, last;  // of the hash index: it removes only the rows between these two
};
inline bool drops_buckets(const RecordHead& head) { return head.kind == RecordKind::drop && head.changes == 0; }
// In the redo log, a `rows` record without its changes says that they were left to the checkpoint `number`.
inline bool lacks_copies(const RecordHead& head) {
  return head.kind == RecordKind::rows && head.changes != 0 && head.bytes == sizeof head;
}

// Consecutive records of a stream that are committed together.
struct Run {
  static constexpr std::size_t kWritesMax = 32;
  Sequence first;
  Epoch epoch;
  std::span<const store::SingleWrite> writes;
  std::span<const std::uint32_t> branches;  // one for each, which has taken the straight path; or none at all
};

// Operations (wire::Op) that only coordinators send: a double write, the result of a write for the row's second
// fragment. They succeed whether or not the row exists.
inline constexpr std::uint8_t kDoublePut = 20;
inline constexpr std::uint8_t kDoubleRemove = 21;

}  // namespace ndb::txn
