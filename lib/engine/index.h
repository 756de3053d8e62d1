// The hash index of a fragment: extendible hashing (Fagin and others, 1979) over segments of 4 KiB.
//
//   directory (the high bits of the hash) -> segment -> line (the low 6 bits) -> 7 entries in one cache line
//
// A line that is full puts its next entry into one of the following lines of the segment; it remembers how far
// away the farthest is and, in 32 bits, which hashes are away, so that most misses touch one line. A segment is
// full when there is no room within kReach lines, at about 90 % load; it is then split in two by one more bit of
// its hashes (2 us). Never more than one segment is split at a time; the directory (8 bytes a segment) is doubled
// by a copy of itself. Two neighbouring segments that have become nearly empty are joined again.
//
// Only 32 bits of the hash are stored and used: equal ones are told apart by the caller's comparison. More than about
// 260 rows with the same 32 bits cannot be held: insert() refuses them. (Expected at random: never.)
//
// A scan resumes at an opaque cursor and visits ranges of hashes in the order of their bit-reversed numbers (0, 1/2,
// 1/4, 3/4, 1/8 ..). So rows that are inserted elsewhere in the order of a scan (checkpoints, copies, reorganisations)
// fill the new index evenly. In ascending order they would fill one part of it after the other: the directory would be
// far larger than its segments, and segments would stay half empty.
//
// Memory: 9.1 bytes an entry in a full segment, 10 to 20 in practice. Segments are slots of the Slab, so they are
// charged to DataMemory; the directory is not. Costs: hit or miss 5 ns when its line is in the cache. One thread.
#pragma once
#include <algorithm>
#include <bit>
#include <cstdint>
#include <memory>
#include <vector>

#include "base/check.h"
#include "base/prefetch.h"
#include "engine/compaction.h"
#include "engine/slab.h"
#include "store/scan_cursor.h"

#if defined(__SSE2__)
#include <emmintrin.h>
#endif

namespace ndb::store {

// Hashes of an index from `from` up to and without `to`.
struct HashRange {
  std::uint64_t from = 0;
  std::uint64_t to = 0;
};

class HashIndex {
 public:
  struct Entry {
    std::uint32_t hash;
    RowRef ref;
  };
  static constexpr unsigned kLines = 64;   // a segment
  static constexpr unsigned kEntries = 7;  // a line
  static constexpr unsigned kRangeBitsMax = kScanRangeBitsMax;

  explicit HashIndex(Slab& slab);
  ~HashIndex();
  HashIndex(const HashIndex&) = delete;
  HashIndex& operator=(const HashIndex&) = delete;

  void prefetch(std::uint32_t h) const noexcept { prefetch_line(&home_of(h)); }
  // Once that line is cached: prefetches those that an insert would try next.
  void prefetch_room(std::uint32_t h) const noexcept {
    const Line& home = home_of(h);
    if (home.used != kFull) return;
    for (unsigned d = 1; d <= 3; d++) prefetch_line(segment_start(home) + (h + d) % kLines);
  }
  // The first entry with this hash (a wrong one at most once in 2^32 / entries), without comparing keys.
  RowRef candidate(std::uint32_t h) const noexcept {
    return find(h, [](RowRef) { return true; });
  }

  // The entry with hash h for which eq(ref) is true; 0 = none.
  template <class Eq>
  RowRef find(std::uint32_t h, Eq eq) const {
    const Line& home = home_of(h);
    for (unsigned m = match(home, h); m != 0; m &= m - 1) {
      RowRef r = home.ref[std::countr_zero(m)];
      if (eq(r)) return r;
    }
    if ((home.away & away_bit(h)) == 0) [[likely]]
      return 0;
    const Line* first = segment_start(home);
    for (unsigned d = 1; d <= home.reach; d++) {
      const Line& b = first[(h + d) % kLines];
      for (unsigned m = match(b, h); m != 0; m &= m - 1) {
        RowRef r = b.ref[std::countr_zero(m)];
        if (eq(r)) return r;
      }
    }
    return 0;
  }

  // false = memory full, nothing changed. REQUIRES: the pair is not in the index; ref is not 0.
  bool insert(std::uint32_t h, RowRef ref) {
    Line& home = home_of(h);
    const unsigned free = ~unsigned{home.used} & kFull;
    if (free == 0 || segments_ == 0) [[unlikely]]
      return insert_away(h, ref);
    fill(home, free, h, ref);
    entries_++;
    return true;
  }
  // false = there is no such entry.
  bool erase(std::uint32_t h, RowRef ref);
  bool replace(std::uint32_t h, RowRef old_ref, RowRef new_ref);

  // Appends the entries of the next hashes (one segment's at most) and returns the cursor for the next call, or
  // kScanEnd. Entries that exist during the whole scan are seen exactly once, whatever is split or joined between the
  // calls; others at most once. With a bound: the entries with the smallest hashes, at least one, and all those with an
  // equal hash. `covered`: the hashes that this call has covered.
  std::uint64_t scan(std::uint64_t cursor, std::vector<Entry>& out, std::size_t entries_max = SIZE_MAX,
                     HashRange* covered = nullptr) const;
  // A range of a scan that begins at 0 is about as large as a segment: there are 2^range_bits().
  unsigned range_bits() const noexcept {
    return std::min(static_cast<unsigned>(std::bit_width(segments_ | 1)) - 1, kRangeBitsMax);
  }
  // Appends the entries with these hashes.
  void range(const HashRange& hashes, std::vector<Entry>& out) const;

  // Removes the first segment and appends its entries to `out`; false = the index was empty. To drop a fragment in
  // bounded steps: once begun, nothing may be inserted before it has returned false.
  bool take_segment(std::vector<Entry>& out);

  // Joins the segment of this hash with sparse neighbours, and moves it if its page drains. `out` gets the entries from
  // this hash on whose rows are to move, ascending by hash. Returns the hash at which the next segment begins.
  std::uint64_t compact(std::uint32_t h, const Compaction& compaction, std::vector<Entry>& out);
  // So sparse that compact() will join many segments.
  bool sparse() const noexcept { return segments_ > 8 && entries_ < segments_ * (kJoinEntries / 3); }

  // All entries go to `other`, which has to be empty and on the same slab.
  void give(HashIndex& other);

  std::uint64_t entries() const noexcept { return entries_; }
  std::uint64_t segments() const noexcept { return segments_; }
  std::uint64_t bytes() const noexcept;  // segments and directory

 private:
  struct alignas(64) Line {
    std::uint32_t hash[kEntries];
    std::uint8_t used;   // one bit an entry
    std::uint8_t gone;   // entries that belong here and are elsewhere
    std::uint8_t reach;  // distance of the farthest of those (or of one that has left since)
    std::uint8_t depth;  // in line 0: how many bits of the hash all entries of the segment share
    RowRef ref[kEntries];
    std::uint32_t away;  // away_bit() of all entries that are elsewhere
  };
  static_assert(sizeof(Line) == 64);
  struct Segment {
    Line line[kLines];
  };
  static_assert(sizeof(Segment) == 4096);
  static constexpr unsigned kFull = (1u << kEntries) - 1;
  static constexpr unsigned kReach = 12;
  static constexpr unsigned kDepthMax = 26;  // the low 6 bits name the line
  static_assert(kRangeBitsMax == kDepthMax);
  // The limit on directory entries: always this many, and more in proportion to the number of segments or to DataMemory
  // (a thousandth of it). So equal hashes, which no directory can tell apart, do not grow it further.
  static constexpr std::uint64_t kDirectoryBase = 4096;
  static constexpr std::uint64_t kDirectoryPerSegment = 16;
  static constexpr std::uint64_t kBudgetPerDirectoryEntry = 8192;  // bytes
  static constexpr unsigned kJoinEntries = kLines * kEntries / 2;  // both together

  static const Segment kEmpty;  // stands for all of an empty index; never written

  static std::uint32_t away_bit(std::uint32_t h) noexcept { return 1u << (h >> 6 & 31); }
  static unsigned match(const Line& b, std::uint32_t h) noexcept {
#if defined(__SSE2__)
    const auto* p = reinterpret_cast<const __m128i*>(b.hash);
    const __m128i v = _mm_set1_epi32(static_cast<int>(h));
    // The eighth lane holds used, gone, reach and depth: it is masked out by `used`, which has seven bits.
    __m128i low = _mm_cmpeq_epi32(_mm_load_si128(p), v);
    __m128i high = _mm_cmpeq_epi32(_mm_load_si128(p + 1), v);
    auto m = static_cast<unsigned>(_mm_movemask_epi8(_mm_packs_epi16(_mm_packs_epi32(low, high), _mm_setzero_si128())));
    return m & b.used;
#else
    unsigned m = 0;
    for (unsigned i = 0; i < kEntries; i++) m |= (b.hash[i] == h ? 1u : 0u) << i;
    return m & b.used;
#endif
  }
  static void fill(Line& b, unsigned free, std::uint32_t h, RowRef ref) noexcept {
    const int i = std::countr_zero(free);
    b.hash[i] = h;
    b.ref[i] = ref;
    b.used = static_cast<std::uint8_t>(b.used | 1u << i);
  }
  static const Line* segment_start(const Line& b) noexcept {
    return reinterpret_cast<const Line*>(reinterpret_cast<std::uintptr_t>(&b) & ~std::uintptr_t{4095});
  }
  Segment* segment_of(std::uint32_t h) const noexcept { return directory_[std::uint64_t{h} >> shift_]; }
  Line& home_of(std::uint32_t h) const noexcept { return segment_of(h)->line[h % kLines]; }
  static bool place(Segment& s, std::uint32_t h, RowRef ref, unsigned reach) noexcept;
  static unsigned count(const Segment& s) noexcept;
  static void collect(const Segment& s, const HashRange& hashes, std::vector<Entry>& out);
  bool may_double() const;
  static void pull_back(Segment& s, unsigned home) noexcept;

  bool insert_away(std::uint32_t h, RowRef ref);
  Segment* new_segment();
  void free_segment(Segment* s);
  void reset_directory();
  void double_directory();
  void halve_directory();
  bool split(std::uint32_t h);
  void try_join(std::uint32_t h, unsigned entries_max);
  void point(std::uint64_t first, std::uint64_t n, Segment* s);

  Slab& slab_;
  std::unique_ptr<Segment*[]> directory_;  // 2^depth_ of them
  unsigned depth_ = 0;
  unsigned shift_ = 32;  // 32 - depth_
  std::uint64_t entries_ = 0;
  std::uint64_t segments_ = 0;
  std::uint64_t taken_ = 0;                     // take_segment() has emptied the directory up to here
  std::uint64_t at_depth_[kDepthMax + 1] = {};  // segments by depth
};

}  // namespace ndb::store
