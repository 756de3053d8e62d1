// The sort keys of many rows, sorted a bounded piece at a time: a radix sort from the most significant byte on, in
// place. Its memory is pages of DataMemory: 18 bytes a row, and the key. One thread.
#pragma once
#include <array>
#include <cstdint>
#include <vector>

#include "engine/memory.h"
#include "engine/tree.h"

namespace ndb::store {

class SortedRun {
 public:
  SortedRun(Memory& memory, std::size_t bytes_max) : memory_(memory), bytes_left_(bytes_max) {}
  ~SortedRun();
  SortedRun(const SortedRun&) = delete;
  SortedRun& operator=(const SortedRun&) = delete;

  // False: it has no room for this key. REQUIRES: sort_some() was not called yet, and no key is added twice.
  bool add(Bytes key, RowRef row);
  // Works until work::meter has reached so many units. True: all is sorted.
  bool sort_some(std::uint64_t until_units);

  std::size_t size() const noexcept { return size_; }
  KeyedRow operator[](std::size_t i) const noexcept { return {key_of(item(i)), item(i).row}; }
  void prefetch(std::size_t i) const noexcept {
    if (i < size_) prefetch_line(stored_key(item(i)));
  }

 private:
  struct Item {
    std::uint64_t head;    // of the key, from its range's depth on
    std::uint32_t key_at;  // in key_pages_: a length of two bytes, then the key
    RowRef row;
  };
  struct Range {  // of items whose keys are equal before `depth`
    std::uint32_t begin, end, depth;
    bool has_heads;  // for that depth
  };
  enum class Stage : std::uint8_t { adding, surveying, counting, placing };
  static constexpr std::size_t kPageItems = limits::kPageBytes / sizeof(Item), kDigits = 256;

  Item& item(std::size_t i) const noexcept {
    return reinterpret_cast<Item*>(item_pages_[i / kPageItems])[i % kPageItems];
  }
  const char* stored_key(const Item& i) const noexcept {
    return key_pages_[i.key_at / limits::kPageBytes] + i.key_at % limits::kPageBytes;
  }
  Bytes key_of(const Item& i) const noexcept { return {stored_key(i) + 2, load<std::uint16_t>(stored_key(i))}; }
  std::size_t digit(const Item& i) const noexcept { return i.head >> shift_ & (kDigits - 1); }
  bool add_page(std::vector<char*>& pages);
  void sort_few(const Range& range);
  void survey(Range& range);
  void count(const Range& range);
  void place(Range range);

  Memory& memory_;
  std::size_t bytes_left_;
  std::vector<std::uint32_t> page_numbers_;
  std::vector<char*> item_pages_, key_pages_;
  std::uint32_t size_ = 0;
  std::size_t key_end_ = 0;

  std::vector<Range> unsorted_;  // the last one is under way
  Stage stage_ = Stage::adding;
  std::uint32_t done_ = 0;       // items of that range in this stage; digits while placing
  std::uint64_t differing_ = 0;  // bits of its heads
  unsigned shift_ = 0;
  std::array<std::uint32_t, kDigits> next_{}, end_{};  // of each digit: its first item that is not in place, its end
};

}  // namespace ndb::store
