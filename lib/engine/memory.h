// DataMemory of one worker: pages of 32 KiB (limits::kPageBytes) within a budget.
//
// Pages lie in one reserved range of addresses, so a page's address is base + number * 32 KiB and a row can be named by
// 32 bits (slab.h). Only what is used is backed by memory: the range is reserved without access and opened in chunks of
// 2 MiB (64 pages, huge pages where the system offers them). The lowest free page is handed out first, so that a
// shrinking store empties its upper chunks. Up to kRunMax adjacent pages can be allocated at once.
//
// The first touch of 2 MiB costs 0.1 to 10 ms (the system clears it, and on a virtual machine finds it first). So that
// no transaction waits for that, a few empty chunks are kept *idle*, and `ahead` prepares new ones. Thousands of chunks
// may become empty at once, when the last rows of a table go; give_back() returns them to the system one at a time.
//
// Promises: allocate() and release() cost about 5 ns, 1 us when a chunk is opened. Page 0 is never handed out.
// The content of a fresh page is not defined. One thread.
#pragma once
#include <cstdint>
#include <functional>
#include <set>
#include <vector>

#include "env/limits.h"

namespace ndb::store {

class Memory {
 public:
  static constexpr std::uint32_t kPageShift = 15;
  static constexpr std::uint32_t kChunkPages = 64;
  static constexpr std::uint32_t kPagesMax = 1u << 21;  // 64 GiB a worker
  static constexpr std::uint32_t kRunMax = 8;
  static_assert(std::size_t{1} << kPageShift == limits::kPageBytes);

  // Has another thread call populate() for an opened chunk.
  using Ahead = std::function<void(char* chunk)>;
  // Makes it resident without changing its contents. Harmless for addresses that are not mapped any more.
  static void populate(char* chunk);

  explicit Memory(std::uint64_t budget_bytes, Ahead ahead = {});
  ~Memory();
  Memory(const Memory&) = delete;
  Memory& operator=(const Memory&) = delete;

  // nullptr when the budget is used up, or the system has no memory to give.
  char* allocate(std::uint32_t* page_no, std::uint32_t pages = 1);
  void release(std::uint32_t page_no, std::uint32_t pages = 1);
  bool has_room_below(std::uint32_t page_no, std::uint32_t pages);  // allocate() would choose an earlier chunk
  std::uint64_t scattered_bytes() const noexcept;                   // of free pages in chunks that are in use
  bool has_surplus() const noexcept { return idle_.size() > idle_wanted(); }
  void give_back();  // REQUIRES: has_surplus()

  char* page(std::uint32_t page_no) const noexcept { return base_ + (std::uint64_t{page_no} << kPageShift); }
  char* base() const noexcept { return base_; }

  std::uint64_t used_bytes() const noexcept { return used_pages_ * limits::kPageBytes; }
  std::uint64_t budget_bytes() const noexcept { return budget_bytes_; }
  // A budget below what is used refuses new pages until enough are released.
  void set_budget(std::uint64_t bytes) noexcept;

 private:
  bool open_chunk(std::uint32_t chunk);
  std::size_t idle_wanted() const noexcept;
  std::uint32_t chunk_from(std::uint32_t chunk, std::uint32_t pages = 1);
  void look_ahead(std::uint32_t chunk);

  static constexpr std::uint32_t kNoChunk = UINT32_MAX;
  char* base_ = nullptr;
  char* mapping_ = nullptr;  // base_ lies in it at the first multiple of 2 MiB
  std::uint64_t mapping_bytes_ = 0;
  std::uint32_t chunks_max_ = 0;  // what the reservation holds
  std::uint64_t budget_bytes_ = 0;
  std::uint64_t budget_pages_ = 0;
  std::uint64_t used_pages_ = 0, used_chunks_ = 0;
  std::vector<std::uint64_t> free_;             // a chunk each: one bit a free page
  std::vector<std::uint8_t> opened_;            // a chunk each: readable and writable
  std::uint32_t first_free_[kRunMax + 1] = {};  // by length: no chunk below has so many free pages in a row
  std::set<std::uint32_t> idle_;                // empty chunks that are resident, or about to be
  Ahead ahead_;
};

}  // namespace ndb::store
