#include "engine/memory.h"

#include <sys/mman.h>

#include <algorithm>
#include <bit>

#include "base/check.h"
#include "base/work.h"

namespace ndb::store {
namespace {

constexpr std::uint64_t kChunkBytes = Memory::kChunkPages * limits::kPageBytes;
constexpr std::uint64_t kReserveBytes = Memory::kPagesMax * limits::kPageBytes;
constexpr std::uint64_t kAllFree = ~std::uint64_t{0};
// The first chunks use ordinary pages: a node with little data should not hold 2 MiB for each of its workers.
constexpr std::uint32_t kSmallPageChunks = 2;
constexpr std::uint64_t kIdleChunksMax = 16;
constexpr std::uint64_t kGiveBackWork = 1024;

constexpr std::uint64_t all_free(std::uint32_t chunk) { return chunk == 0 ? kAllFree & ~std::uint64_t{1} : kAllFree; }

}  // namespace

Memory::Memory(std::uint64_t budget_bytes, Ahead ahead) : ahead_(std::move(ahead)) {
  // A limit on addresses (ulimit -v) may forbid the whole range; then a smaller one serves.
  for (std::uint64_t bytes = kReserveBytes; bytes >= 2 * kChunkBytes; bytes /= 2) {
    void* p = ::mmap(nullptr, bytes + kChunkBytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (p == MAP_FAILED) continue;
    ::madvise(p, bytes + kChunkBytes, MADV_DONTDUMP);
    mapping_ = static_cast<char*>(p);
    mapping_bytes_ = bytes + kChunkBytes;
    auto at = reinterpret_cast<std::uintptr_t>(p);
    base_ = mapping_ + ((kChunkBytes - at % kChunkBytes) % kChunkBytes);
    chunks_max_ = static_cast<std::uint32_t>(bytes / kChunkBytes);
    break;
  }
  set_budget(budget_bytes);
}

Memory::~Memory() {
  if (mapping_) ::munmap(mapping_, mapping_bytes_);
}

void Memory::set_budget(std::uint64_t bytes) noexcept {
  budget_bytes_ = bytes;
  budget_pages_ = bytes / limits::kPageBytes;
}

namespace {
// The positions at which runs of so many free pages begin.
std::uint64_t runs(std::uint64_t free, std::uint32_t pages) {
  std::uint64_t m = free;
  for (std::uint32_t i = 1; i < pages; i++) m &= free >> i;
  return m;
}
std::uint64_t run_mask(std::uint32_t pages, std::uint32_t at) { return ((std::uint64_t{1} << pages) - 1) << at; }
}  // namespace

char* Memory::allocate(std::uint32_t* page_no, std::uint32_t pages) {
  if (used_pages_ + pages > budget_pages_) return nullptr;
  const std::uint32_t c = chunk_from(first_free_[pages], pages);
  if (c == kNoChunk) return nullptr;
  first_free_[pages] = c;
  if (!opened_[c] && !open_chunk(c)) return nullptr;
  const bool was_empty = free_[c] == all_free(c);
  const auto at = static_cast<std::uint32_t>(std::countr_zero(runs(free_[c], pages)));
  free_[c] &= ~run_mask(pages, at);
  used_pages_ += pages;
  if (was_empty) {
    used_chunks_++;
    idle_.erase(c);
    if (ahead_ && c + 1 >= kSmallPageChunks) look_ahead(c + 1);
  }
  *page_no = c * kChunkPages + at;
  return page(*page_no);
}

// The lowest chunk, from `chunk` on, that has so many free pages in a row.
std::uint32_t Memory::chunk_from(std::uint32_t chunk, std::uint32_t pages) {
  while (chunk < free_.size() && runs(free_[chunk], pages) == 0) chunk++;
  if (chunk < free_.size()) return chunk;
  if (chunk >= chunks_max_) return kNoChunk;
  free_.push_back(all_free(chunk));
  opened_.push_back(0);
  return chunk;
}

// Wide rows fill a chunk faster than the system clears the next, so a large store stays further ahead.
std::size_t Memory::idle_wanted() const noexcept {
  return std::clamp<std::uint64_t>(used_pages_ / kChunkPages / 8, 1, kIdleChunksMax);
}

void Memory::look_ahead(std::uint32_t chunk) {
  for (; idle_.size() < idle_wanted() && used_pages_ + (idle_.size() + 1) * kChunkPages <= budget_pages_; chunk++) {
    chunk = chunk_from(chunk);
    if (chunk == kNoChunk || (!opened_[chunk] && !open_chunk(chunk))) return;
    if (free_[chunk] == kAllFree && idle_.insert(chunk).second) ahead_(base_ + chunk * kChunkBytes);
  }
}

// A worker that reaches the chunk first takes small pages, each of which costs little.
void Memory::populate(char* chunk) {
  ::madvise(chunk, kChunkBytes, MADV_HUGEPAGE);
  ::madvise(chunk, kChunkBytes, MADV_POPULATE_WRITE);  // an old kernel refuses
}

void Memory::release(std::uint32_t page_no, std::uint32_t pages) {
  const std::uint32_t c = page_no / kChunkPages;
  const std::uint64_t bits = run_mask(pages, page_no % kChunkPages);
  NDB_CHECK(page_no != 0 && c < free_.size());
  NDB_CHECK((free_[c] & bits) == 0);
  free_[c] |= bits;
  used_pages_ -= pages;
  for (std::uint32_t& first : first_free_) first = std::min(first, c);
  if (free_[c] != all_free(c)) return;
  used_chunks_--;
  idle_.insert(c);
}

bool Memory::has_room_below(std::uint32_t page_no, std::uint32_t pages) {
  if (used_pages_ + pages > budget_pages_) return false;
  const std::uint32_t c = chunk_from(first_free_[pages], pages);
  if (c == kNoChunk) return false;
  first_free_[pages] = c;
  return c < page_no / kChunkPages && opened_[c] != 0;
}

std::uint64_t Memory::scattered_bytes() const noexcept { return used_chunks_ * kChunkBytes - used_bytes(); }

bool Memory::open_chunk(std::uint32_t chunk) {
  char* p = base_ + chunk * kChunkBytes;
  if (::mprotect(p, kChunkBytes, PROT_READ | PROT_WRITE) != 0) return false;
  if (chunk >= kSmallPageChunks && !ahead_) ::madvise(p, kChunkBytes, MADV_HUGEPAGE);
  opened_[chunk] = 1;
  return true;
}

void Memory::give_back() {
  const std::uint32_t chunk = idle_.extract(std::prev(idle_.end())).value();
  work::add(kGiveBackWork);
  // It stays accessible (and counted by strict overcommit), but no memory backs it.
  char* p = base_ + chunk * kChunkBytes;
  if (::madvise(p, kChunkBytes, MADV_DONTNEED) != 0) std::fill_n(p, kChunkBytes, 0);  // it is locked
}

}  // namespace ndb::store
