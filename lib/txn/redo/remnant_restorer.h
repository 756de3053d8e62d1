// Restores the remnants of a checkpoint, and the segments that they point into (engine/cold_rows.h). It reads no data
// file. Segments get new numbers, because rows that the checkpoint holds whole are appended meanwhile.
#pragma once
#include <vector>

#include "txn/replicas.h"

namespace ndb::txn {

class RemnantRestorer {
 public:
  explicit RemnantRestorer(Replicas& replicas) : replicas_(replicas), log_(replicas.value_log()) {}

  // Of any kind but ColdRows::Entry::image. `r`: null if the replica is not here any more.
  Failure entry(Replica* r, Sequence sequence, Bytes entry);
  bool has_segments() const { return !segments_.empty(); }
  void reset();  // REQUIRES: the rows of all replicas were freed

 private:
  Failure segment(Reader& in);
  Failure remnant(Replica& r, Sequence sequence, Bytes remnant);

  static constexpr std::uint32_t kUnknown = UINT32_MAX;
  struct Renumbered {
    std::uint32_t number = kUnknown;
    store::FileId file = 0;
  };

  Replicas& replicas_;
  store::ValueLog& log_;
  std::vector<Renumbered> segments_;  // by their numbers in the checkpoint
  store::SpaceId space_ = 0;          // of the remnants that follow
  store::ColumnSet missing_;
  Writer hollow_;
};

}  // namespace ndb::txn
