// A stable external merge sort. It takes the budget of its space once more, and a buffer for each run of that size.
#pragma once
#include <deque>

#include "feed/spool.h"

namespace ndb::feed {

inline void put_big_endian(Writer& key, std::uint64_t number) { key.u64(__builtin_bswap64(number)); }

class Sorter {
 public:
  struct Item {
    Bytes key, value;
  };
  explicit Sorter(SpillSpace* space) : space_(space) {}  // null: it stays in memory

  void add(Bytes key, Bytes value);  // REQUIRES: front() has not been called
  const Item* front();               // null: the end. It is valid until pop()
  void pop();

 private:
  struct Run {
    explicit Run(SpillSpace* space) : spool(space) {}
    Spool spool;
    SpoolReader reader{spool};
    Item item;
  };
  void end_run();
  void enqueue(std::size_t run);
  bool is_later(std::size_t a, std::size_t b) const;

  SpillSpace* space_;
  Writer unsorted_;
  std::vector<std::size_t> offsets_;  // of its records
  std::deque<Run> runs_;
  std::vector<std::size_t> heap_;  // of the runs that have an item
  bool is_merging_ = false;
};

}  // namespace ndb::feed
