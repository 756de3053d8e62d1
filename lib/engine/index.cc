#include "engine/index.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "base/bits.h"

#include "base/work.h"

namespace ndb::store {

namespace {
constexpr std::uint64_t kSegmentUnits = 32;  // of work: memory that is touched for the first time, and a split
}  // namespace

const HashIndex::Segment HashIndex::kEmpty{};

HashIndex::HashIndex(Slab& slab) : slab_(slab) { reset_directory(); }

HashIndex::~HashIndex() {
  std::vector<Entry> dropped;
  while (take_segment(dropped)) dropped.clear();
}

void HashIndex::give(HashIndex& other) {
  NDB_CHECK(&slab_ == &other.slab_ && other.segments_ == 0 && taken_ == 0);
  std::swap(directory_, other.directory_);
  std::swap(depth_, other.depth_);
  std::swap(shift_, other.shift_);
  std::swap(entries_, other.entries_);
  std::swap(segments_, other.segments_);
  std::swap(at_depth_, other.at_depth_);
}

void HashIndex::reset_directory() {
  directory_ = std::make_unique<Segment*[]>(1);
  directory_[0] = const_cast<Segment*>(&kEmpty);  // never written: segments_ is 0
  depth_ = 0;
  shift_ = 32;
  taken_ = 0;
}

HashIndex::Segment* HashIndex::new_segment() {
  RowRef ref = slab_.allocate(sizeof(Segment));
  if (ref == 0) return nullptr;
  auto* s = reinterpret_cast<Segment*>(slab_.at(ref));
  NDB_CHECK(reinterpret_cast<std::uintptr_t>(s) % sizeof(Segment) == 0);
  std::memset(s, 0, sizeof *s);
  work::add(kSegmentUnits);
  segments_++;
  return s;
}

void HashIndex::free_segment(Segment* s) {
  std::memset(s, 0, 16);  // no bytes that look like the mark of a free slot
  segments_--;
  slab_.free(slab_.ref_of(s));
}

void HashIndex::point(std::uint64_t first, std::uint64_t n, Segment* s) { std::fill_n(directory_.get() + first, n, s); }

bool HashIndex::place(Segment& s, std::uint32_t h, RowRef ref, unsigned reach) noexcept {
  Line& home = s.line[h % kLines];
  for (unsigned d = 0; d <= reach; d++) {
    Line& b = s.line[(h + d) % kLines];
    const unsigned free = ~unsigned{b.used} & kFull;
    if (free == 0) continue;
    if (d > 0 && home.gone == UINT8_MAX) return false;  // only reached by hundreds of equal hashes
    fill(b, free, h, ref);
    if (d > 0) {
      home.gone++;
      home.reach = std::max(home.reach, static_cast<std::uint8_t>(d));
      home.away |= away_bit(h);
    }
    return true;
  }
  return false;
}

bool HashIndex::insert_away(std::uint32_t h, RowRef ref) {
  NDB_CHECK(ref != 0);
  if (segments_ == 0) {
    Segment* s = new_segment();
    if (!s) return false;
    at_depth_[0]++;
    directory_[0] = s;
  }
  NDB_CHECK(taken_ == 0);
  while (!place(*segment_of(h), h, ref, kReach)) {
    if (split(h)) continue;
    // No memory, or too many equal hashes: the rest of the segment is the last resort.
    if (!place(*segment_of(h), h, ref, kLines - 1)) return false;
    break;
  }
  entries_++;
  return true;
}

bool HashIndex::may_double() const {
  const std::uint64_t n = std::uint64_t{2} << depth_;
  return n <= kDirectoryBase || n <= kDirectoryPerSegment * segments_ ||
         n * kBudgetPerDirectoryEntry <= slab_.memory().budget_bytes();
}

bool HashIndex::split(std::uint32_t h) {
  Segment* old = segment_of(h);
  const unsigned depth = old->line[0].depth;
  if (depth == kDepthMax) return false;
  if (depth == depth_ && !may_double()) return false;
  Segment* upper = new_segment();
  if (!upper) return false;
  if (depth == depth_) double_directory();
  const std::uint64_t n = std::uint64_t{1} << (depth_ - depth);  // directory entries of `old`
  const std::uint64_t first = (std::uint64_t{h} >> shift_) & ~(n - 1);
  point(first + n / 2, n / 2, upper);

  // First all that fit into their own lines, so that no line has more entries elsewhere than before.
  const Segment before = *old;
  std::memset(old, 0, sizeof *old);
  const std::uint32_t bit = 1u << (31 - depth);
  Entry rest[kLines * kEntries];
  unsigned rest_count = 0;
  for (const Line& b : before.line) {
    for (unsigned m = b.used; m != 0; m &= m - 1) {
      const int i = std::countr_zero(m);
      Segment& s = b.hash[i] & bit ? *upper : *old;
      if (!place(s, b.hash[i], b.ref[i], 0)) rest[rest_count++] = {b.hash[i], b.ref[i]};
    }
  }
  for (unsigned i = 0; i < rest_count; i++) {
    Segment& s = rest[i].hash & bit ? *upper : *old;
    NDB_CHECK(place(s, rest[i].hash, rest[i].ref, kLines - 1));
  }
  old->line[0].depth = upper->line[0].depth = static_cast<std::uint8_t>(depth + 1);
  at_depth_[depth]--;
  at_depth_[depth + 1] += 2;
  return true;
}

void HashIndex::double_directory() {
  const std::uint64_t n = std::uint64_t{1} << depth_;
  auto d = std::make_unique_for_overwrite<Segment*[]>(2 * n);
  for (std::uint64_t i = 0; i < n; i++) d[2 * i] = d[2 * i + 1] = directory_[i];
  directory_ = std::move(d);
  depth_++;
  shift_--;
}

void HashIndex::halve_directory() {
  const std::uint64_t n = std::uint64_t{1} << (depth_ - 1);
  auto d = std::make_unique_for_overwrite<Segment*[]>(n);
  for (std::uint64_t i = 0; i < n; i++) d[i] = directory_[2 * i];
  directory_ = std::move(d);
  depth_--;
  shift_++;
}

unsigned HashIndex::count(const Segment& s) noexcept {
  unsigned n = 0;
  for (const Line& b : s.line) n += count_bits(b.used);
  return n;
}

// A slot of line `home` has become free and some of its entries are elsewhere: moves one back.
void HashIndex::pull_back(Segment& s, unsigned home) noexcept {
  Line& to = s.line[home];
  for (unsigned d = to.reach; d >= 1; d--) {
    Line& from = s.line[(home + d) % kLines];
    for (unsigned m = from.used; m != 0; m &= m - 1) {
      const int i = std::countr_zero(m);
      if (from.hash[i] % kLines != home) continue;
      fill(to, ~unsigned{to.used} & kFull, from.hash[i], from.ref[i]);
      from.used = static_cast<std::uint8_t>(from.used & ~(1u << i));
      to.reach = static_cast<std::uint8_t>(d);
      if (--to.gone == 0) {
        to.reach = 0;
        to.away = 0;
      }
      return;
    }
  }
  NDB_CHECK(to.gone == 0);
}

bool HashIndex::erase(std::uint32_t h, RowRef ref) {
  Segment& s = *segment_of(h);
  const unsigned home_no = h % kLines;
  Line& home = s.line[home_no];
  for (unsigned d = 0; d <= home.reach; d++) {
    Line& b = s.line[(home_no + d) % kLines];
    for (unsigned m = match(b, h); m != 0; m &= m - 1) {
      const int i = std::countr_zero(m);
      if (b.ref[i] != ref) continue;
      b.used = static_cast<std::uint8_t>(b.used & ~(1u << i));
      entries_--;
      if (d > 0) {
        if (--home.gone == 0) {
          home.reach = 0;
          home.away = 0;
        }
      } else if (home.gone > 0) {
        pull_back(s, home_no);
      }
      // Checking whether the segment can be joined costs a walk over it, so only one line in eight does that when it
      // becomes empty.
      if (b.used == 0 && home_no % 8 == 0) [[unlikely]]
        try_join(h, kJoinEntries);
      if (entries_ == 0) [[unlikely]] {
        std::vector<Entry> none;
        while (take_segment(none)) {
        }
      }
      return true;
    }
  }
  return false;
}

bool HashIndex::replace(std::uint32_t h, RowRef old_ref, RowRef new_ref) {
  NDB_CHECK(new_ref != 0);
  Segment& s = *segment_of(h);
  const unsigned reach = s.line[h % kLines].reach;
  for (unsigned d = 0; d <= reach; d++) {
    Line& b = s.line[(h + d) % kLines];
    for (unsigned m = match(b, h); m != 0; m &= m - 1) {
      const int i = std::countr_zero(m);
      if (b.ref[i] != old_ref) continue;
      b.ref[i] = new_ref;
      return true;
    }
  }
  return false;
}

// Joins the segment of h with its other half when both are of one depth and sparse, then continues with the joined
// segment.
void HashIndex::try_join(std::uint32_t h, unsigned entries_max) {
  for (;;) {
    Segment* s = segment_of(h);
    const unsigned depth = s->line[0].depth;
    if (depth == 0) return;
    Segment* other = segment_of(h ^ 1u << (32 - depth));
    if (other->line[0].depth != depth) return;
    if (count(*s) + count(*other) > entries_max) return;
    const std::uint64_t n = std::uint64_t{1} << (depth_ - depth + 1);
    const std::uint64_t first = (std::uint64_t{h} >> shift_) & ~(n - 1);
    for (const Line& b : other->line) {
      for (unsigned m = b.used; m != 0; m &= m - 1) {
        const int i = std::countr_zero(m);
        NDB_CHECK(place(*s, b.hash[i], b.ref[i], kLines - 1));
      }
    }
    point(first, n, s);
    s->line[0].depth = static_cast<std::uint8_t>(depth - 1);
    at_depth_[depth] -= 2;
    at_depth_[depth - 1]++;
    free_segment(other);
    // One level of slack, so that the directory is not doubled and halved in turns.
    while (depth_ >= 2 && at_depth_[depth_] == 0 && at_depth_[depth_ - 1] == 0) halve_directory();
  }
}

void HashIndex::collect(const Segment& s, const HashRange& hashes, std::vector<Entry>& out) {
  // Without a branch: no processor predicts how many entries a line has.
  std::array<Entry, kLines * kEntries> kept;
  std::size_t n = 0;
  const std::uint64_t from = hashes.from, width = hashes.to - std::min(hashes.to, from);
  for (const Line& b : s.line) {
    const unsigned used = b.used;
#pragma GCC unroll 7
    for (unsigned i = 0; i < kEntries; i++) {
      const Entry entry{b.hash[i], b.ref[i]};
      kept[n] = entry;
      n += used >> i & static_cast<unsigned>(entry.hash - from < width);
    }
  }
  out.insert(out.end(), kept.data(), kept.data() + n);
}

namespace {
// Keeps only the entries with the smallest hashes, about as many as wanted. Returns the largest hash kept.
std::uint32_t keep_smallest(std::vector<HashIndex::Entry>& entries, std::size_t begin, std::size_t wanted) {
  const auto first = entries.begin() + static_cast<std::ptrdiff_t>(begin);
  const auto last = first + static_cast<std::ptrdiff_t>(wanted) - 1;
  std::nth_element(first, last, entries.end(), [](const auto& a, const auto& b) { return a.hash < b.hash; });
  const std::uint32_t limit = last->hash;
  entries.erase(std::partition(last + 1, entries.end(), [&](const auto& e) { return e.hash == limit; }), entries.end());
  return limit;
}
}  // namespace

std::uint64_t HashIndex::scan(std::uint64_t cursor, std::vector<Entry>& out, std::size_t entries_max,
                              HashRange* covered) const {
  if (covered != nullptr) *covered = {};
  if (cursor >= kScanEnd) return kScanEnd;
  const unsigned range_bits = cursor == 0 ? this->range_bits() : static_cast<unsigned>(cursor >> 32);
  const std::uint64_t width = std::uint64_t{1} << (32 - range_bits);
  const std::uint64_t place = cursor & UINT32_MAX;
  const std::uint64_t range_begin = reversed(place / width, range_bits) * width;
  HashRange hashes{range_begin + place % width, range_begin + width};

  const Segment* s = segment_of(static_cast<std::uint32_t>(hashes.from));
  const std::uint64_t segment_width = std::uint64_t{1} << (32 - s->line[0].depth);
  hashes.to = std::min(hashes.to, (hashes.from & ~(segment_width - 1)) + segment_width);
  const std::size_t before = out.size();
  collect(*s, hashes, out);
  entries_max = std::max<std::size_t>(entries_max, 1);
  if (out.size() - before > entries_max) hashes.to = std::uint64_t{keep_smallest(out, before, entries_max)} + 1;
  if (covered != nullptr) *covered = hashes;

  const std::uint64_t next = place + (hashes.to - hashes.from);  // the end of a range is the beginning of the next one
  if (next >> 32 != 0) return kScanEnd;
  const Segment* coming =
      segment_of(static_cast<std::uint32_t>(reversed(next / width, range_bits) * width + next % width));
  for (unsigned i = 0; coming != s && i < kLines; i++) prefetch_line(&coming->line[i]);
  return std::uint64_t{range_bits} << 32 | next;
}

void HashIndex::range(const HashRange& hashes, std::vector<Entry>& out) const {
  for (std::uint64_t h = hashes.from; h < hashes.to;) {
    const Segment* s = segment_of(static_cast<std::uint32_t>(h));
    const std::uint64_t width = std::uint64_t{1} << (32 - s->line[0].depth);
    collect(*s, hashes, out);
    h = (h & ~(width - 1)) + width;
  }
}

std::uint64_t HashIndex::compact(std::uint32_t h, const Compaction& compaction, std::vector<Entry>& out) {
  out.clear();
  if (segments_ == 0) return std::uint64_t{1} << 32;
  const std::uint64_t before_join = segments_;
  try_join(h, compaction.tight ? kLines * kEntries / 8 * 7 : kJoinEntries);
  work::add(kSegmentUnits * (1 + before_join - segments_));
  Segment* s = segment_of(h);
  const std::uint64_t width = std::uint64_t{1} << (32 - s->line[0].depth), begin = h & ~(width - 1);
  const RowRef slot = slab_.ref_of(s);
  if (const RowRef to = compaction.moves(slot) ? slab_.copy(slot) : 0; to != 0) {
    segments_++;
    free_segment(std::exchange(s, reinterpret_cast<Segment*>(slab_.at(to))));
    point(begin >> shift_, width >> shift_, s);
  }
  collect(*s, {h, begin + width}, out);
  std::erase_if(out, [&](const Entry& e) { return !compaction.moves(e.ref); });
  std::ranges::sort(out, {}, &Entry::hash);
  return begin + width;
}

bool HashIndex::take_segment(std::vector<Entry>& out) {
  if (segments_ == 0) return false;
  // Taken segments leave &kEmpty behind in the directory; the walk starts where the last one ended.
  const std::uint64_t size = std::uint64_t{1} << depth_;
  std::uint64_t& i = taken_;
  while (i < size && directory_[i] == &kEmpty) i++;
  NDB_CHECK(i < size);
  Segment* s = directory_[i];
  const unsigned depth = s->line[0].depth;
  const std::size_t before = out.size();
  collect(*s, {0, std::uint64_t{1} << 32}, out);
  entries_ -= out.size() - before;
  point(i, std::uint64_t{1} << (depth_ - depth), const_cast<Segment*>(&kEmpty));
  at_depth_[depth]--;
  free_segment(s);
  if (segments_ == 0) reset_directory();
  return true;
}

std::uint64_t HashIndex::bytes() const noexcept { return segments_ * sizeof(Segment) + (sizeof(Segment*) << depth_); }

}  // namespace ndb::store
