// Numbers byte strings from 0 on, in the order of their arrival: a hash table without an allocation for each key. Its
// owner keeps the values in an array. 20 to 40 bytes a key, beside the key itself.
#pragma once
#include <string>
#include <vector>

#include "base/bytes.h"

namespace ndb::handler {

class KeyNumbers {
 public:
  static constexpr std::uint32_t kNone = UINT32_MAX;

  std::uint32_t size() const { return static_cast<std::uint32_t>(ends_.size()); }
  std::uint32_t find(Bytes key) const;
  std::uint32_t add(Bytes key);           // a new key gets the number size()
  Bytes key(std::uint32_t number) const;  // valid until the next add()
  void remove_last();

 private:
  struct Slot {
    std::uint32_t hash = 0, number = kNone;
  };
  std::size_t place_of(Bytes key, std::uint32_t hash) const;  // its slot, or the free one that it would take
  void grow();

  std::vector<Slot> slots_;  // linear probing; at most half are taken
  std::vector<std::size_t> ends_;
  std::string keys_;
};

}  // namespace ndb::handler
