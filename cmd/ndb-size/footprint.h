// The DataMemory that rows take in one replica, by the layout of lib/store and the structures of lib/engine.
#pragma once
#include <cstddef>
#include <span>

#include "meta/table.h"

namespace ndb::sizing {

struct Footprint {
  double bytes = 0;
  double bytes_with_disk = 0;    // what STORAGE DISK would leave of them
  std::size_t hash_indexes = 0;  // that have entries

  Footprint& operator+=(const Footprint& other);
};

// Of one table without its hidden ones: slots, hash index and ordered indexes. `mean_bytes` has the mean length of each
// column's values, and 0 for a column of a fixed size. STORAGE DISK moves what the definition wants on disk.
// `saved_bytes`: what NULLs and compression would save of the mean row.
Footprint footprint_of(const meta::Table& table, double rows, std::span<const double> mean_bytes,
                       double saved_bytes = 0);
Footprint footprint_of_postings(double postings, double run_bytes);  // as in engine/postings.h

double least_bytes_of(const meta::Column& column);  // in an image, even for NULL

// What the hash index of a fragment takes from its first row on.
double hash_segment_bytes();

}  // namespace ndb::sizing
