#include "engine/slab.h"

#include <algorithm>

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
  if (--p.used == 0) {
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
  std::uint32_t page = 0;
  std::uint32_t pages = pages_of(c);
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
  info_[page].pages = pages;
  free_slots_[c] += info_[page].capacity;
  info_[page].free_head = kNoSlot;
  link(c, page);
  return page;
}

void Slab::link(unsigned c, std::uint32_t page) {
  PageInfo& p = info_[page];
  p.previous = 0;
  p.next = partial_[c];
  if (p.next) info_[p.next].previous = page;
  partial_[c] = page;
}

void Slab::unlink(unsigned c, std::uint32_t page) {
  PageInfo& p = info_[page];
  if (p.next) info_[p.next].previous = p.previous;
  if (p.previous) {
    info_[p.previous].next = p.next;
  } else {
    NDB_CHECK(partial_[c] == page);
    partial_[c] = p.next;
  }
  p.previous = p.next = 0;
}

}  // namespace ndb::store
