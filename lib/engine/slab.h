// Slots for rows in pages of one size class each; all fragments of a worker share it.
//
// A row is named by 32 bits: number of the page << 11 | number of the slot in it. The slot's address follows from
// the page's stride, which lies in a dense table (2 bytes a page, so it stays in the cache): slots need no
// alignment beyond 8, and a 40-byte image costs 56 bytes, not 64. Bookkeeping is outside the pages.
//
// Size classes: every multiple of 8 up to 1 KiB, above that eight for each doubling; the waste is at most 7 bytes a row
// below 1 KiB and an eighth above. Slots of large classes are in up to eight adjacent pages, so that little is left
// over at the end. Segments of the hash index (4 KiB) are slots too, so that they are charged to DataMemory; eight fill
// a page exactly, which aligns them.
//
// Costs: allocate and free about 3 ns, no memory of its own per row. A page whose last slot is freed goes back to
// Memory. To get there, compaction *drains* sparse pages: they get no new slots while others of their class have room.
// It drains the highest pages, too, so that whole chunks of memory go back to the system.
#pragma once
#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <cstdlib>
#include <new>
#include <type_traits>

#include "base/bytes.h"
#include "base/check.h"
#include "base/prefetch.h"
#include "engine/memory.h"

namespace ndb::store {

using RowRef = std::uint32_t;  // 0 = none

inline constexpr std::uint16_t kRowUncommitted = 1;  // inserted, its transaction not committed
inline constexpr std::uint16_t kRowRemnant = 2;      // it holds a remnant instead of its image (remnant.h)
inline constexpr std::uint16_t kRowPacked = 16;      // it holds a packed row instead (store/row_packer.h)
// Slots that only the stale entries of trees still name (tree.h).
inline constexpr std::uint16_t kRowRemoved = 4;
inline constexpr std::uint16_t kRowMoved = 8;  // its `lock` is the new slot

// The header of every row image in memory. It is never sent or stored.
struct Row {
  std::uint64_t sequence;  // of the stream record that last changed it
  std::uint32_t lock;      // 0 = unlocked; else owned by txn
  std::uint16_t bytes;     // of the image
  std::uint16_t flags;     // kRow..; in the high byte, the layout of a remnant
  char* image() noexcept { return reinterpret_cast<char*>(this + 1); }
  const char* image() const noexcept { return reinterpret_cast<const char*>(this + 1); }
  Bytes view() const noexcept { return {image(), bytes}; }
  bool committed() const noexcept { return (flags & kRowUncommitted) == 0; }
  bool remnant() const noexcept { return (flags & kRowRemnant) != 0; }
  bool packed() const noexcept { return (flags & kRowPacked) != 0; }
  bool plain() const noexcept { return (flags & (kRowRemnant | kRowPacked)) == 0; }  // view() is its image
  bool removed() const noexcept { return (flags & kRowRemoved) != 0; }
  bool moved() const noexcept { return (flags & kRowMoved) != 0; }
  void set_removed() noexcept { flags |= kRowRemoved; }
  void set_moved(RowRef to) noexcept {
    flags |= kRowMoved;
    lock = to;
  }
  static constexpr std::size_t kLayoutsMax = 128;
  std::uint8_t layout() const noexcept { return static_cast<std::uint8_t>(flags >> 8); }
  void set_whole(bool packed) noexcept { flags = (flags & kRowUncommitted) | (packed ? kRowPacked : 0); }
  void set_remnant(std::uint8_t layout) noexcept {
    flags = static_cast<std::uint16_t>((flags & kRowUncommitted) | kRowRemnant | layout << 8);
  }
};
static_assert(sizeof(Row) == 16);

// An array that grows without touching its elements: malloc lets the system move large blocks (mremap). At 50 million
// rows a std::vector would take 10 ms to grow.
template <class T>
class GrowingTable {
 public:
  static_assert(std::is_trivially_copyable_v<T>);
  GrowingTable() = default;
  ~GrowingTable() { std::free(all_); }
  GrowingTable(const GrowingTable&) = delete;
  GrowingTable& operator=(const GrowingTable&) = delete;

  T& operator[](std::size_t i) { return all_[i]; }
  const T& operator[](std::size_t i) const { return all_[i]; }
  std::size_t size() const { return size_; }
  void grow(std::size_t size) {  // new elements are T()
    if (size > capacity_) {
      capacity_ = std::max(size, capacity_ + capacity_ / 2);
      void* moved = std::realloc(static_cast<void*>(all_), capacity_ * sizeof(T));
      NDB_CHECK(moved != nullptr);
      all_ = static_cast<T*>(moved);
    }
    for (; size_ < size; size_++) new (all_ + size_) T();
  }

 private:
  T* all_ = nullptr;
  std::size_t size_ = 0, capacity_ = 0;
};

class Slab {
 public:
  static constexpr std::uint32_t kSlotBits = 11;
  static constexpr std::uint32_t kSlotMask = (1u << kSlotBits) - 1;

  explicit Slab(Memory& memory);
  Slab(const Slab&) = delete;
  Slab& operator=(const Slab&) = delete;

  // A slot of at least `bytes` (header included, 16 <= bytes <= 32 KiB); 0 = DataMemory is full. Its content
  // is not defined.
  RowRef allocate(std::size_t bytes) {
    const unsigned c = class_of(bytes);
    std::uint32_t page = partial_[c];
    if (page == 0) [[unlikely]] {
      page = open_page(c);
      if (page == 0) return 0;
    }
    PageInfo& p = info_[page];
    std::uint32_t slot = p.free_head;
    if (slot != kNoSlot) {
      char* s = address(page, slot);
      NDB_CHECK(load<std::uint16_t>(s + kMarkAt) == kFreeMark);
      p.free_head = load<std::uint16_t>(s);
    } else {
      slot = p.fresh++;
    }
    free_slots_[c]--;
    if (++p.used == p.capacity) [[unlikely]]
      unlink(c, page);
    return page << kSlotBits | slot;
  }
  void free(RowRef ref);

  Row* at(RowRef ref) const noexcept { return reinterpret_cast<Row*>(address(ref >> kSlotBits, ref & kSlotMask)); }
  void prefetch(RowRef ref) const noexcept {
    const char* p = address(ref >> kSlotBits, ref & kSlotMask);
    prefetch_line(p);
    prefetch_line(p + 63);
  }
  void prefetch_whole(RowRef ref) const noexcept {  // or so much that the processor goes on by itself
    const char* p = address(ref >> kSlotBits, ref & kSlotMask);
    const std::uint32_t bytes = std::min(slot_bytes(ref), 512u);
    for (std::uint32_t at = 0; at < bytes; at += 64) prefetch_line(p + at);
    prefetch_line(p + bytes - 1);
  }
  RowRef ref_of(const void* slot) const noexcept;
  // The actual size of the slot.
  std::uint32_t slot_bytes(RowRef ref) const noexcept { return stride_[ref >> kSlotBits]; }
  // The size that a slot for so many bytes would have.
  static std::uint32_t rounded(std::size_t bytes) noexcept { return stride_of(class_of(bytes)); }

  // The bytes of the free slots that could take so many bytes. Their pages count as used.
  std::uint64_t reusable(std::size_t bytes) const noexcept { return free_slots_[class_of(bytes)] * rounded(bytes); }

  // Memory that postponed indexes will take (ordered_indexes.h).
  void change_reserved(std::uint64_t from, std::uint64_t to) noexcept { reserved_bytes_ += to - from; }
  std::uint64_t reserved_bytes() const noexcept { return reserved_bytes_; }
  // Slots that will be free once the trees are swept.
  void count_stale(RowRef ref) noexcept { stale_bytes_ += slot_bytes(ref); }
  void free_stale(RowRef ref) {
    stale_bytes_ -= slot_bytes(ref);
    free(ref);
  }
  std::uint64_t stale_bytes() const noexcept { return stale_bytes_; }

  // ---- compaction
  // The bytes of the pages that would be free if the slots of each class were packed.
  std::uint64_t reclaimable_bytes() const noexcept;
  std::uint64_t draining_bytes() const noexcept;                                             // of the pages that drain
  std::uint64_t frees() const noexcept { return frees_; }                                    // calls of free()
  std::uint32_t pages() const noexcept { return static_cast<std::uint32_t>(info_.size()); }  // all are below this
  // Drains the page if at most so many quarters of it are used, and the other pages of its class have room for that.
  void drain(std::uint32_t page, unsigned quarters);
  void evacuate(std::uint32_t page);  // drains it, however full: its slots go to lower pages, also to new ones
  bool draining(RowRef ref) const noexcept { return info_[ref >> kSlotBits].draining; }
  // A copy of the slot, to replace it; 0 = DataMemory is full.
  RowRef copy(RowRef ref);

  Memory& memory() const noexcept { return memory_; }

 private:
  struct PageInfo {
    std::uint16_t used = 0;
    std::uint16_t capacity = 0;
    std::uint16_t free_head = 0;  // list through the first two bytes of the free slots
    std::uint16_t fresh = 0;      // slots from here on were never used
    std::uint16_t pages = 1;      // in a row; the others have no entry of their own
    bool draining = false;
    std::uint32_t previous = 0;  // lists of the pages of a class with a free slot: those that drain, and the others
    std::uint32_t next = 0;
  };
  static constexpr unsigned kFineClasses = 129;  // 8 * class bytes
  static constexpr unsigned kFineBits = 10;      // of the largest fine class
  static constexpr unsigned kClasses = kFineClasses + 8 * 5;
  static constexpr std::uint16_t kNoSlot = 0xffff;
  // A free slot carries a mark where a row has its flags: freeing twice is caught.
  static constexpr std::size_t kMarkAt = 14;
  static constexpr std::uint16_t kFreeMark = 0xffff;

  static unsigned class_of(std::size_t bytes) noexcept {
    std::size_t eighths = (bytes + 7) / 8;
    if (eighths < kFineClasses) return static_cast<unsigned>(eighths);
    const auto octave = static_cast<unsigned>(std::bit_width(bytes - 1)) - 1;  // 2^octave < bytes
    const std::size_t above = bytes - (std::size_t{1} << octave);
    return kFineClasses + (octave - kFineBits) * 8 + static_cast<unsigned>((above - 1) >> (octave - 3));
  }
  static std::uint32_t stride_of(unsigned c) noexcept {
    if (c < kFineClasses) return c * 8;
    const unsigned octave = kFineBits + (c - kFineClasses) / 8;
    return (1u << octave) + ((c - kFineClasses) % 8 + 1) * (1u << (octave - 3));
  }
  static std::uint32_t pages_of(unsigned c) noexcept;
  char* address(std::uint32_t page, std::uint32_t slot) const noexcept {
    return base_ + (std::uint64_t{page} << Memory::kPageShift) + std::uint64_t{slot} * stride_[page];
  }
  std::uint32_t open_page(unsigned c);
  void set_draining(unsigned c, std::uint32_t page, bool draining);
  std::uint32_t& list_of(unsigned c, const PageInfo& p) { return p.draining ? draining_[c] : partial_[c]; }
  void unlink(unsigned c, std::uint32_t page);
  void link(unsigned c, std::uint32_t page);

  Memory& memory_;
  char* base_;
  GrowingTable<std::uint16_t> stride_;  // by page number; 0 = not ours
  GrowingTable<PageInfo> info_;
  std::array<std::uint32_t, kClasses> partial_{};  // head of each class's list; 0 = none
  std::array<std::uint64_t, kClasses> free_slots_{};
  std::array<std::uint32_t, kClasses> draining_{};        // as partial_
  std::array<std::uint64_t, kClasses> draining_slots_{};  // all slots of these pages, used or not
  std::uint64_t frees_ = 0, reserved_bytes_ = 0, stale_bytes_ = 0;
};

}  // namespace ndb::store
