// The payload of an operation with the flag kRange: RangeLock, then the bytes of its two places (store/sort_order.h).
//
// The coordinator sends it to one fragment, and then to the others. Its result is a u64: the sum of the hashes of the
// committed rows that it has locked or, after range_yielded, the fragment in which it was waiting.
//
// With kWithRows, a u8 follows the sum: 1 if the rows follow, too, in no order. Each has its hash, a u16 and its key,
// and a u32 and its committed image.
#pragma once
#include <optional>

#include "base/bytes.h"
#include "env/limits.h"

namespace ndb::wire {

#pragma pack(push, 1)
struct RangeLock {
  enum Flags : std::uint8_t {
    kBehindFirst = 1,
    kBehindLast = 2,
    kHome = 4,      // all its rows have the operation's hash
    kMayYield = 8,  // it ends with range_yielded if that breaks a deadlock
    kRelease = 16,  // instead of locking, it releases what the range with this serial number has locked
    // On all operations of a request, with kNoWait: the first range that meets a conflict locks nothing, and neither
    // do those behind it.
    kUntilConflict = 32,
    // These two need kUntilConflict on the only operation of a request.
    kWithRows = 64,  // the result has the rows, if they are few, in memory and not moving
    // With kWithRows. Only the rows stay locked, each as by a read of its key. It counts as a conflict if the result
    // would lack them, or if the transaction has changed one of them.
    kOnlyRows = 128,
    // The same bit without kWithRows, in any request. The range locks nothing. It only waits for the transactions that
    // have uncommitted images or exclusive row locks in it when it arrives.
    kAwaitsWriters = 128,
  };
  static constexpr std::size_t kRowsMax = 256, kRowBytesMax = std::size_t{64} << 10;  // that one fragment returns
  static constexpr std::uint16_t kAnyFragment = UINT16_MAX;

  std::uint64_t index = 0;   // meta::OrderedIndex::id; 0 = the whole table
  std::uint32_t serial = 0;  // not 0; it differs from that of the transaction's last range
  std::uint16_t first_bytes = 0, last_bytes = 0;
  std::uint16_t begin_at = kAnyFragment;
  std::uint8_t flags = 0;

  bool keeps_only_rows() const { return (flags & (kOnlyRows | kWithRows)) == (kOnlyRows | kWithRows); }
  bool awaits_writers() const { return (flags & (kAwaitsWriters | kWithRows)) == kAwaitsWriters; }
};
static_assert(sizeof(RangeLock) == 19);
#pragma pack(pop)

struct LockedRange {
  RangeLock head;
  Bytes first, last;
};

struct RowOfRange {
  std::uint64_t hash = 0;
  Bytes key, image;
};

// Calls each(const RowOfRange&). False: the result has no rows.
template <class Each>
bool read_rows_of_range(Bytes result, Each each) {
  Reader in(result);
  in.u64();
  if (in.u8() == 0) return false;
  while (in.left() > 0) {
    const RowOfRange row{in.u64(), in.bytes16(), in.bytes32()};
    if (in.bad()) return false;
    each(row);
  }
  return true;
}

inline std::optional<LockedRange> read_range_lock(Bytes payload) {
  Reader in(payload);
  const auto head = in.get<RangeLock>();
  const Bytes first = in.raw(head.first_bytes), last = in.raw(head.last_bytes);
  if (!in.done() || head.serial == 0 || std::max(first.size(), last.size()) > limits::kSortKeyBytesMax)
    return std::nullopt;
  return LockedRange{head, first, last};
}

}  // namespace ndb::wire
