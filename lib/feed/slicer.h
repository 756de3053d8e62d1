// Divides the entries of a batch into slices that fit in memory. A row's changes of one epoch stay together.
#pragma once
#include "feed/changes.h"
#include "feed/sorter.h"

namespace ndb::feed {

class Slicer {
 public:
  explicit Slicer(SpillSpace& space) : slice_bytes_(space.memory_bytes() / 4), sorter_(&space) {}

  void add(Bytes entries);
  bool take(Writer* slice);  // true: another one follows

 private:
  void sort(Bytes entries);

  const std::size_t slice_bytes_;
  Writer few_;  // the entries, while they fit one slice
  bool is_sorting_ = false;
  Sorter sorter_;
};

}  // namespace ndb::feed
