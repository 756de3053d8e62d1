// One step of compaction, as the owners of slots see it: which slots to move, and when to stop
// (txn/maintenance/compactor.h).
#pragma once
#include <cstdint>
#include <string>

#include "base/work.h"
#include "engine/slab.h"

namespace ndb::store {

struct Compaction {
  const Slab& slab;
  std::uint64_t until_units;  // of work::meter
  bool may_allocate = true;   // nodes of trees may shrink, which takes new pages before it frees old ones
  bool everything = false;    // for tests: every slot moves
  bool tight = false;         // segments of the hash index are joined even if few inserts will split them again

  bool moves(RowRef ref) const noexcept { return everything || slab.draining(ref); }
  bool over() const noexcept { return work::meter.units >= until_units; }
};

// How far the compaction of a fragment has come. Any changes of the fragment leave it usable.
struct CompactionPlace {
  static constexpr std::uint64_t kBehindRows = std::uint64_t{1} << 32;
  std::uint64_t hash = 0;  // rows, and the segments of the hash index
  bool behind_postings = false;
  std::string posting{};
  bool sweeps = false;  // then the ordered indexes
  std::size_t tree = 0;
  std::string sort_key{};
};

}  // namespace ndb::store
