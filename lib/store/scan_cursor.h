// The position of a scan in the order of hashes, which all replicas of a fragment and all clients share.
#pragma once
#include <cstdint>

namespace ndb::store {

// The lowest `bits` bits in reverse order. Its own inverse.
inline std::uint64_t reversed(std::uint64_t x, unsigned bits) {
  std::uint64_t r = 0;
  for (unsigned i = 0; i < bits; i++, x >>= 1) r = r << 1 | (x & 1);
  return r;
}

// Cursors of a scan: 0 at the beginning, then only growing, kScanEnd at the end. In between: bits 32 .. 36 hold how
// many high bits of the hash select a range, the bits below the position in the order of the visit.
inline constexpr unsigned kScanRangeBitsMax = 26;
inline constexpr std::uint64_t kScanEnd = std::uint64_t{1} << 40;
// Whether a scan can continue there; cursors come over the network.
constexpr bool is_cursor(std::uint64_t cursor) { return cursor >> 32 <= kScanRangeBitsMax; }
// How much of a scan is done, of 2^32.
constexpr std::uint64_t scan_progress(std::uint64_t cursor) {
  return cursor >= kScanEnd ? std::uint64_t{1} << 32 : cursor & UINT32_MAX;
}
// Where a scan begins that visits the hashes in at least 2^range_bits ranges.
constexpr std::uint64_t scan_begin(unsigned range_bits) { return std::uint64_t{range_bits} << 32; }
// Whether a scan at this cursor has covered the hash. True in every index, however large it is.
inline bool scan_has_passed(std::uint64_t cursor, std::uint32_t hash) {
  if (cursor == 0 || cursor >= kScanEnd) return cursor != 0;
  const auto range_bits = static_cast<unsigned>(cursor >> 32);
  const std::uint64_t width = std::uint64_t{1} << (32 - range_bits);
  return reversed(hash / width, range_bits) * width + hash % width < (cursor & UINT32_MAX);
}

}  // namespace ndb::store
