// A leaf of an ordered index (tree.h), as it lies in its slot.
//
//   8 bytes    this header
//   entries    12 bytes each: a RowRef, and the *head* of its sort key, which is the 8 bytes behind the prefix
//   prefix     bytes with which all these sort keys begin; it lies behind the room for entries
//
// A leaf never reads a row. Where heads are equal, it leaves the decision to its tree.
#pragma once
#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>

#include "base/prefetch.h"
#include "engine/slab.h"
#include "store/sort_order.h"

namespace ndb::store {

inline constexpr std::size_t kHeadBytes = sizeof(std::uint64_t);

// The first 8 bytes as a number, which orders as they do. Fewer are filled up with zeros or, if `high`, with ones.
inline std::uint64_t key_head(Bytes key, bool high = false) noexcept {
  const std::size_t n = key.size();
  if (n >= kHeadBytes) return __builtin_bswap64(load<std::uint64_t>(key.data()));
  std::uint64_t head = high ? UINT64_MAX >> (8 * n) : 0;
  if (n >= 4) {
    const auto four = [&](std::size_t at) { return std::uint64_t{__builtin_bswap32(load<std::uint32_t>(&key[at]))}; };
    return head | four(0) << 32 | four(n - 4) << (64 - 8 * n);
  }
  for (std::size_t i = 0; i < n; i++) head |= std::uint64_t{static_cast<unsigned char>(key[i])} << (56 - 8 * i);
  return head;
}

inline std::size_t common_bytes(Bytes a, Bytes b) noexcept {
  const std::size_t n = std::min(a.size(), b.size());
  std::size_t at = 0;
  for (; at + kHeadBytes <= n; at += kHeadBytes) {
    const std::uint64_t difference = key_head(a.substr(at)) ^ key_head(b.substr(at));
    if (difference != 0) return at + static_cast<std::size_t>(std::countl_zero(difference)) / 8;
  }
  while (at < n && a[at] == b[at]) at++;
  return at;
}

// Where a place lies among keys that all begin with `prefix`.
enum class Side : std::uint8_t { before, among, behind };
inline Side side_of(const SortPlace& place, Bytes prefix) noexcept {
  const std::size_t common = common_bytes(place.key, prefix);
  if (common == place.key.size()) return place.behind ? Side::behind : Side::before;
  if (common == prefix.size()) return Side::among;
  const bool is_lower = static_cast<unsigned char>(place.key[common]) < static_cast<unsigned char>(prefix[common]);
  return is_lower ? Side::before : Side::behind;
}

class Leaf {
 public:
  struct Entry {
    std::uint32_t low, high;  // of the head
    RowRef row;
    static Entry of(std::uint64_t head, RowRef row) noexcept {
      return {static_cast<std::uint32_t>(head), static_cast<std::uint32_t>(head >> 32), row};
    }
    std::uint64_t head() const noexcept { return std::uint64_t{high} << 32 | low; }
  };
  struct Span {
    unsigned from, to;
  };

  static constexpr std::size_t kBytes = 2048;  // of a full one
  static constexpr std::size_t kHeaderBytes = 8;
  static constexpr std::size_t kPrefixMax = 64;  // 3 % of a full leaf
  static constexpr std::size_t bytes_for(unsigned entries, std::size_t prefix_bytes) {
    return kHeaderBytes + entries * sizeof(Entry) + prefix_bytes;
  }
  static constexpr unsigned most(std::size_t prefix_bytes) {
    return static_cast<unsigned>((kBytes - kHeaderBytes - prefix_bytes) / sizeof(Entry));
  }
  // The prefix for a leaf with these two keys at its ends. Keys that fit into a head need none.
  static Bytes prefix_for(Bytes first, Bytes last) noexcept {
    if (std::max(first.size(), last.size()) <= kHeadBytes) return {};
    return first.substr(0, std::min(common_bytes(first, last), kPrefixMax));
  }

  Leaf(std::size_t slot_bytes, Bytes prefix) noexcept
      : room_(static_cast<std::uint16_t>((slot_bytes - kHeaderBytes - prefix.size()) / sizeof(Entry))),
        prefix_bytes_(static_cast<std::uint16_t>(prefix.size())) {
    std::ranges::copy(prefix, reinterpret_cast<char*>(entries() + room_));
  }

  unsigned count() const noexcept { return count_; }
  unsigned room() const noexcept { return room_; }
  bool is_full() const noexcept { return bytes_for(count_ + 1u, prefix_bytes_) > kBytes; }
  Bytes prefix() const noexcept { return {reinterpret_cast<const char*>(entries() + room_), prefix_bytes_}; }
  Entry* entries() noexcept { return reinterpret_cast<Entry*>(this + 1); }
  const Entry* entries() const noexcept { return reinterpret_cast<const Entry*>(this + 1); }
  // REQUIRES: the key begins with the prefix.
  std::uint64_t head_of(Bytes key) const noexcept { return key_head(key.substr(prefix_bytes_)); }

  void prefetch() const noexcept {
    for (std::size_t at = 64; at < bytes_for(count_, 0); at += 64)
      prefetch_line(reinterpret_cast<const char*>(this) + at);
    prefetch_line(entries() + room_);
  }
  // The entries with this head.
  Span find(std::uint64_t head) const noexcept {
    const Entry* low = entries();
    for (std::size_t left = count_; left > 0; left /= 2) {  // std::lower_bound without a branch
      low += std::size_t{low[left / 2].head() < head} * (left - left / 2);
    }
    const auto from = static_cast<unsigned>(low - entries());
    unsigned to = from;
    while (to < count_ && entries()[to].head() == head) to++;
    return {from, to};
  }
  // The place lies somewhere in this span. It is empty if the heads decide.
  Span find(const SortPlace& place) const noexcept {
    const Side side = prefix_bytes_ == 0 ? Side::among : side_of(place, prefix());
    if (side != Side::among) return side == Side::before ? Span{0, 0} : Span{count_, count_};
    const Bytes rest = place.key.substr(prefix_bytes_);
    const Span equal = find(key_head(rest, place.behind));
    if (rest.size() > kHeadBytes) return equal;
    if (place.behind) return {equal.to, equal.to};
    return rest.ends_with('\0') ? equal : Span{equal.from, equal.from};  // a shorter key would have that head, too
  }
  unsigned ties() const noexcept {
    unsigned n = 0;
    for (unsigned i = 1; i < count_; i++) n += entries()[i].head() == entries()[i - 1].head() ? 1u : 0u;
    return n;
  }

  // REQUIRES for these three: there is room.
  void insert(unsigned at, const Entry& entry) noexcept {
    std::memmove(entries() + at + 1, entries() + at, (count_++ - at) * sizeof(Entry));
    entries()[at] = entry;
  }
  void append(const Entry& entry) noexcept { entries()[count_++] = entry; }
  // REQUIRES: the other leaf's prefix begins with this one's.
  void append(const Leaf& other, Span span) noexcept {
    Entry* first = entries() + count_;
    std::memcpy(first, other.entries() + span.from, (span.to - span.from) * sizeof(Entry));
    count_ = static_cast<std::uint16_t>(count_ + span.to - span.from);
    prepend_to_heads(other.prefix().substr(prefix_bytes_), first);
  }
  void erase(unsigned at) noexcept {
    std::memmove(entries() + at, entries() + at + 1, (--count_ - at) * sizeof(Entry));
  }
  void truncate(unsigned count) noexcept { count_ = static_cast<std::uint16_t>(count); }
  // Shortens the prefix until the key begins with it.
  void admit(Bytes key) noexcept {
    const std::size_t common = prefix_bytes_ == 0 ? 0 : common_bytes(key, prefix());
    if (common == prefix_bytes_) return;
    prepend_to_heads(prefix().substr(common), entries());
    prefix_bytes_ = static_cast<std::uint16_t>(common);
  }

 private:
  void prepend_to_heads(Bytes bytes, Entry* first) noexcept {
    if (bytes.empty()) return;
    const std::uint64_t front = key_head(bytes);
    for (Entry* e = first; e != entries() + count_; e++)
      *e = Entry::of(bytes.size() >= kHeadBytes ? front : front | e->head() >> (8 * bytes.size()), e->row);
  }

  std::uint16_t count_ = 0, room_;
  std::uint32_t prefix_bytes_;
};
static_assert(sizeof(Leaf) == Leaf::kHeaderBytes && sizeof(Leaf::Entry) == 12);

}  // namespace ndb::store
