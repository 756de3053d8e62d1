#include "engine/slab.h"

#include <algorithm>
#include <cstring>

#include "base/work.h"

namespace ndb::store {

Slab::Slab(Memory& memory) : memory_(memory), base_(memory.base()) {}

void Slab::free(RowRef ref) {
  const std::uint32_t page = ref >> kSlotBits;
  const std::uint32_t slot = ref & kSlotMask;
  NDB_CHECK(page != 0 && page < info_.size());
  PageInfo& p = info_[page];
  NDB_CHECK(slot < p.fresh);
  char* s = address(page, slot);
  NDB_CHECK(load<std::uint16_t>(s + kMarkAt) != kFreeMark);
  const unsigned c = class_of(stride_[page]);
  if (p.used == p.capacity) link(c, page);
  save<std::uint16_t>(s, p.free_head);
  save<std::uint16_t>(s + kMarkAt, kFreeMark);
  p.free_head = static_cast<std::uint16_t>(slot);
  free_slots_[c]++;
  frees_++;
  if (--p.used == 0) {
    if (p.draining) draining_slots_[c] -= p.capacity;
    free_slots_[c] -= p.capacity;
    unlink(c, page);
    stride_[page] = 0;
    const std::uint32_t pages = p.pages;
    p = PageInfo{};
    memory_.release(page, pages);
  }
}

RowRef Slab::ref_of(const void* slot) const noexcept {
  auto offset = static_cast<std::uint64_t>(static_cast<const char*>(slot) - base_);
  auto page = static_cast<std::uint32_t>(offset >> Memory::kPageShift);
  while (stride_[page] == 0) page--;  // the first of a run of pages
  const auto inside = static_cast<std::uint32_t>(offset - (std::uint64_t{page} << Memory::kPageShift));
  return page << kSlotBits | inside / stride_[page];
}

// The shortest run of pages in which slots of this class leave almost nothing over.
std::uint32_t Slab::pages_of(unsigned c) noexcept {
  std::uint32_t best = 1;
  std::size_t best_rest = SIZE_MAX;
  for (std::uint32_t n = 1; n <= Memory::kRunMax; n++) {
    const std::size_t rest = n * limits::kPageBytes % stride_of(c) * Memory::kRunMax / n;  // in proportion
    if (rest >= best_rest) continue;
    best = n;
    best_rest = rest;
    if (rest < limits::kPageBytes * Memory::kRunMax / 32) break;
  }
  return best;
}

std::uint32_t Slab::open_page(unsigned c) {
  NDB_CHECK(c >= 2 && c < kClasses);
  std::uint32_t page = draining_[c];
  std::uint32_t pages = pages_of(c);
  if (page != 0 && !memory_.has_room_below(page, pages)) {  // its slots are needed after all
    set_draining(c, page, false);
    return page;
  }
  if (!memory_.allocate(&page, pages)) {
    pages = 1;
    if (!memory_.allocate(&page)) return 0;
  }
  if (page + pages > info_.size()) {
    info_.grow(page + pages);
    stride_.grow(page + pages);
  }
  const std::uint32_t stride = stride_of(c);
  NDB_CHECK(class_of(stride) == c);
  stride_[page] = static_cast<std::uint16_t>(stride);
  info_[page] = PageInfo{};
  info_[page].capacity = static_cast<std::uint16_t>(pages * limits::kPageBytes / stride);
  info_[page].pages = static_cast<std::uint16_t>(pages);
  free_slots_[c] += info_[page].capacity;
  info_[page].free_head = kNoSlot;
  link(c, page);
  return page;
}

void Slab::link(unsigned c, std::uint32_t page) {
  PageInfo& p = info_[page];
  p.previous = 0;
  p.next = list_of(c, p);
  if (p.next) info_[p.next].previous = page;
  list_of(c, p) = page;
}

void Slab::unlink(unsigned c, std::uint32_t page) {
  PageInfo& p = info_[page];
  if (p.next) info_[p.next].previous = p.previous;
  if (p.previous) {
    info_[p.previous].next = p.next;
  } else {
    NDB_CHECK(list_of(c, p) == page);
    list_of(c, p) = p.next;
  }
  p.previous = p.next = 0;
}

// ---- compaction

std::uint64_t Slab::reclaimable_bytes() const noexcept {
  std::uint64_t pages = 0;
  for (unsigned c = 0; c < kClasses; c++) {
    if (free_slots_[c] == 0) continue;
    const PageInfo& sample = info_[partial_[c] != 0 ? partial_[c] : draining_[c]];
    pages += free_slots_[c] / sample.capacity * sample.pages;
  }
  return pages * limits::kPageBytes;
}

std::uint64_t Slab::draining_bytes() const noexcept {
  std::uint64_t bytes = 0;
  for (unsigned c = 0; c < kClasses; c++) {
    if (draining_[c] == 0) continue;
    const PageInfo& sample = info_[draining_[c]];
    bytes += draining_slots_[c] / sample.capacity * sample.pages * limits::kPageBytes;
  }
  return bytes;
}

void Slab::drain(std::uint32_t page, unsigned quarters) {
  const PageInfo& p = info_[page];
  if (p.used == p.capacity || p.draining || 4u * p.used > quarters * p.capacity) return;
  const unsigned c = class_of(stride_[page]);
  if (free_slots_[c] >= draining_slots_[c] + p.capacity) set_draining(c, page, true);
}

void Slab::evacuate(std::uint32_t page) {
  if (stride_[page] != 0 && !info_[page].draining) set_draining(class_of(stride_[page]), page, true);
}

void Slab::set_draining(unsigned c, std::uint32_t page, bool draining) {
  PageInfo& p = info_[page];
  const bool is_listed = p.used != p.capacity;
  if (is_listed) unlink(c, page);
  p.draining = draining;
  if (is_listed) link(c, page);
  draining_slots_[c] = draining ? draining_slots_[c] + p.capacity : draining_slots_[c] - p.capacity;
}

RowRef Slab::copy(RowRef ref) {
  const std::uint32_t bytes = slot_bytes(ref);
  work::add(2 + bytes / 256);
  const RowRef to = allocate(bytes);
  if (to != 0) std::memcpy(at(to), at(ref), bytes);
  return to;
}

}  // namespace ndb::store
