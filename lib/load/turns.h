// Serialises rows that share a key, in the order of their arrival; all others are sent at once. So the first of several
// rows with the same primary key or unique value wins, however many transactions are in flight and whichever of them is
// repeated.
//
// A row that shares several keys with others waits for all of them. There is no deadlock, because all keys of a row are
// claimed together and each goes to the row that claimed it first. Keys are hashes and claim one of kPlaces places, so
// unrelated rows occasionally wait for each other. In return an array of bytes keeps the usual case, a row without a
// rival, at a few nanoseconds.
#pragma once
#include <cstdint>
#include <deque>
#include <span>
#include <unordered_map>
#include <utility>
#include <vector>

namespace ndb::loading {

class Turns {
 public:
  using Row = std::uint32_t;  // the caller's name for a row that waits
  static constexpr std::size_t kPlaces = std::size_t{1} << 18;

  Turns() : going_(kPlaces) {}
  // REQUIRES: the keys are in different places (place_of). True: the row may go. False: it waits until a leave() names
  // it.
  bool enter(Row row, std::span<const std::uint64_t> keys);
  // The row has been decided. `taken`: its key is in the table now; rows that share it will fail in any order, so all
  // of them may go. Appends the rows that need not wait any more. REQUIRES: all rows have only one key, or nothing is
  // taken (otherwise rows that overtake others for one key could block rows that they wait for).
  void leave(std::span<const std::uint64_t> keys, bool taken, std::vector<Row>* free);
  std::size_t waiting() const { return blocked_.size(); }
  static std::size_t place_of(std::uint64_t key) { return (key ^ key >> 32) % kPlaces; }

 private:
  static constexpr std::uint8_t kContested = 0x80;  // the place has a Queue
  static constexpr std::uint8_t kGoingMax = 0x7f;
  struct Queue {
    std::deque<std::pair<Row, std::uint64_t>> rows;  // and the key that they wait for
    std::uint64_t taken = 0;                         // a key that is in the table
    bool any_taken = false;
  };
  void admit(std::uint8_t& place, Row row, std::vector<Row>* free);

  std::vector<std::uint8_t> going_;  // by place: rows that may go, and kContested
  std::unordered_map<std::size_t, Queue> queues_;
  std::unordered_map<Row, std::uint32_t> blocked_;  // for how many keys a row waits
};

}  // namespace ndb::loading
