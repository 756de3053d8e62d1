#include "client/reads/row_cache.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/hash.h"

namespace ndb::client {
namespace {

constexpr std::size_t kSlotsInSet = 4, kFirstSlots = 4096;
constexpr std::size_t kCacheBytesForSlot = 192;
constexpr std::size_t kCachedRowBytesMax = 4096;
constexpr std::size_t kAllocationBytes = 16;  // that the heap adds to a row

}  // namespace

void RowCache::set_capacity(std::size_t bytes) {
  if (std::exchange(capacity_, bytes) == bytes) return;
  slots_ = std::vector<Slot>();
  row_bytes_ = hand_ = 0;
}

RowCache::Place RowCache::place_of(Generation generation, Bytes key) {
  NDB_CHECK(!slots_.empty());
  constexpr std::uint64_t kSpread = 0x9e3779b97f4a7c15;
  const std::uint64_t hash = key_hash(key) + generation * kSpread;
  const std::size_t set = (hash >> 16) % (slots_.size() / kSlotsInSet);
  Place place{std::span(slots_).subspan(set * kSlotsInSet, kSlotsInSet), static_cast<std::uint16_t>(hash)};
  for (Slot& slot : place.set) {
    if (slot.generation == generation && slot.tag == place.tag && slot.key() == key) place.match = &slot;
  }
  return place;
}

std::optional<Bytes> RowCache::find(Generation generation, Bytes key) {
  Slot* slot = slots_.empty() ? nullptr : place_of(generation, key).match;
  if (slot == nullptr) return std::nullopt;
  slot->is_used = true;
  return slot->image();
}

void RowCache::put(Generation generation, Bytes key, Bytes image) {
  const std::size_t size = key.size() + image.size();
  if (size > kCachedRowBytesMax || size + kAllocationBytes > capacity_ / 2) return;
  if (++puts_ > slots_.size() / 2) grow();
  if (slots_.empty()) return;
  const Place place = place_of(generation, key);
  if (place.match != nullptr) return;
  Slot& slot = victim_in(place.set);
  evict(slot);
  make_room(size + kAllocationBytes);
  slot = {generation, static_cast<std::uint16_t>(key.size()), place.tag, false, std::vector<char>(size)};
  std::ranges::copy(image, std::ranges::copy(key, slot.row.begin()).out);
  row_bytes_ += size + kAllocationBytes;
}

// Moving the rows would hold all readers up for longer, so they come back as they are read.
void RowCache::grow() {
  const std::size_t most = capacity_ / kCacheBytesForSlot / kSlotsInSet * kSlotsInSet;
  if (slots_.size() == most) return;
  slots_ = std::vector<Slot>(std::min(most, std::max(kFirstSlots, 8 * slots_.size())));
  row_bytes_ = hand_ = puts_ = 0;
}

// The newest row comes last, and one that has been used gets a second chance.
RowCache::Slot& RowCache::victim_in(std::span<Slot> set) {
  auto victim = std::ranges::find(set, Generation{0}, &Slot::generation);
  if (victim == set.end()) {
    victim = std::ranges::find_if(set, [](Slot& slot) { return !std::exchange(slot.is_used, false); });
  }
  if (victim == set.end()) victim = set.begin();
  std::rotate(victim, victim + 1, set.end());
  return set.back();
}

void RowCache::evict(Slot& slot) {
  if (slot.generation != 0) row_bytes_ -= slot.row.size() + kAllocationBytes;
  slot = Slot();
}

// It ends, because the slots and one row each take at most half of the capacity.
void RowCache::make_room(std::size_t more) {
  static_assert(sizeof(Slot) <= kCacheBytesForSlot / 2);
  for (; bytes() + more > capacity_; hand_ = (hand_ + 1) % slots_.size()) {
    if (!std::exchange(slots_[hand_].is_used, false)) evict(slots_[hand_]);
  }
}

}  // namespace ndb::client
