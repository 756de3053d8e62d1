#include "handler/key_numbers.h"

#include <algorithm>
#include <utility>

#include "base/hash.h"

namespace ndb::handler {

namespace {
std::uint32_t slot_hash(Bytes key) { return static_cast<std::uint32_t>(key_hash(key) >> 16); }
}  // namespace

Bytes KeyNumbers::key(std::uint32_t number) const {
  const std::size_t begin = number == 0 ? 0 : ends_[number - 1];
  return {keys_.data() + begin, ends_[number] - begin};
}

std::size_t KeyNumbers::place_of(Bytes wanted, std::uint32_t hash) const {
  const std::size_t mask = slots_.size() - 1;
  std::size_t at = hash & mask;
  while (slots_[at].number != kNone && (slots_[at].hash != hash || key(slots_[at].number) != wanted))
    at = (at + 1) & mask;
  return at;
}

std::uint32_t KeyNumbers::find(Bytes key) const {
  return slots_.empty() ? kNone : slots_[place_of(key, slot_hash(key))].number;
}

std::uint32_t KeyNumbers::add(Bytes key) {
  if (2 * ends_.size() >= slots_.size()) grow();
  const std::uint32_t hash = slot_hash(key);
  Slot& slot = slots_[place_of(key, hash)];
  if (slot.number != kNone) return slot.number;
  slot = {hash, size()};
  keys_.append(key);
  ends_.push_back(keys_.size());
  return slot.number;
}

void KeyNumbers::grow() {
  constexpr std::size_t kFirstSlots = 8;
  const std::vector<Slot> old = std::exchange(slots_, std::vector<Slot>(std::max(kFirstSlots, 2 * slots_.size())));
  const std::size_t mask = slots_.size() - 1;
  for (const Slot& slot : old) {
    if (slot.number == kNone) continue;
    std::size_t at = slot.hash & mask;
    while (slots_[at].number != kNone) at = (at + 1) & mask;
    slots_[at] = slot;
  }
}

// Backward-shift deletion.
void KeyNumbers::remove_last() {
  const Bytes last = key(size() - 1);
  const std::size_t mask = slots_.size() - 1;
  std::size_t hole = place_of(last, slot_hash(last));
  for (std::size_t at = (hole + 1) & mask; slots_[at].number != kNone; at = (at + 1) & mask) {
    if (((at - slots_[at].hash) & mask) >= ((at - hole) & mask)) slots_[std::exchange(hole, at)] = slots_[at];
  }
  slots_[hole] = {};
  keys_.resize(keys_.size() - last.size());
  ends_.pop_back();
}

}  // namespace ndb::handler
