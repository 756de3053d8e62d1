// Rows by key, in a bounded amount of memory. Each row belongs to a *generation*, which its owner numbers. To drop all
// rows of a generation, the owner stops asking for it, and other rows take their places in time.
#pragma once
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace ndb::client {

class RowCache {
 public:
  using Generation = std::uint64_t;  // 0 = none

  void set_capacity(std::size_t bytes);  // another one empties the cache
  std::size_t bytes() const { return slots_.size() * sizeof(Slot) + row_bytes_; }

  // The image lasts until the next change of the cache. An empty one says that the key has no row.
  std::optional<Bytes> find(Generation generation, Bytes key);
  void put(Generation generation, Bytes key, Bytes image);  // it ignores long rows

 private:
  struct Slot {
    Generation generation = 0;
    std::uint16_t key_bytes = 0;
    std::uint16_t tag = 0;  // of the key's hash
    bool is_used = false;   // since the last search for a victim
    std::vector<char> row;  // the key, then the image

    Bytes key() const { return {row.data(), key_bytes}; }
    Bytes image() const { return Bytes(row.data(), row.size()).substr(key_bytes); }
  };
  struct Place {
    std::span<Slot> set;
    std::uint16_t tag = 0;
    Slot* match = nullptr;
  };

  Place place_of(Generation generation, Bytes key);  // REQUIRES: there are slots
  static Slot& victim_in(std::span<Slot> set);
  void grow();
  void evict(Slot& slot);
  void make_room(std::size_t more);

  std::size_t capacity_ = 0, row_bytes_ = 0;
  std::vector<Slot> slots_;  // none before the first row
  std::size_t puts_ = 0;     // since there are so many
  std::size_t hand_ = 0;     // of the clock that frees memory
};

}  // namespace ndb::client
