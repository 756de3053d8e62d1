// Sets of sort keys (store/sort_order.h), as disjoint intervals of byte strings.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "store/sort_order.h"

namespace ndb::txn {

struct Interval {
  std::string from;
  std::string to;  // the first key behind it; empty = none is

  static Interval of_key(Bytes key) { return {std::string(key), std::string(key) + '\0'}; }
  static Interval between(const store::SortPlace& first, const store::SortPlace& last);
  bool ends_after(Bytes key) const { return to.empty() || key < to; }
  bool empty() const { return !ends_after(from); }
  bool contains(Bytes key) const { return from <= key && ends_after(key); }
  bool overlaps(const Interval& other) const {
    return !empty() && !other.empty() && ends_after(other.from) && other.ends_after(from);
  }
};

class Intervals {
 public:
  struct Merge {       // what add() has done
    std::string from;  // of the resulting interval
    std::vector<Interval> absorbed;
  };
  Merge add(Interval interval);
  void undo(const Merge& merge);  // REQUIRES: its interval was not empty, and all later ones are undone
  bool overlaps(const Interval& interval) const;

 private:
  std::map<std::string, std::string> ends_;  // Interval::to, by Interval::from
};

}  // namespace ndb::txn
