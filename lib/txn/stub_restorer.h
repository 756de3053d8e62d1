// Restores the stubs of a checkpoint, and the segments that they point into (engine/cold_rows.h). It reads no data
// file. Segments get new numbers, because rows that the checkpoint holds whole are appended meanwhile.
#pragma once
#include <vector>

#include "txn/replicas.h"

namespace ndb::txn {

class StubRestorer {
 public:
  explicit StubRestorer(Replicas& replicas) : replicas_(replicas), log_(replicas.value_log()) {}

  // Of any kind but ColdRows::Entry::image. `r`: null if the replica is not here any more.
  Failure entry(Replica* r, Sequence sequence, Bytes entry);
  void reset();  // REQUIRES: the rows of all replicas were removed

 private:
  Failure segment(Reader& in);
  Failure stub(Replica& r, Sequence sequence, Bytes stub);

  static constexpr std::uint32_t kUnknown = UINT32_MAX;
  struct Renumbered {
    std::uint32_t number = kUnknown;
    store::FileId file = 0;
  };

  Replicas& replicas_;
  store::ValueLog& log_;
  std::vector<Renumbered> segments_;  // by their numbers in the checkpoint
  store::SpaceId space_ = 0;          // of the stubs that follow
  store::ColumnSet missing_;
  Writer hollow_;
};

}  // namespace ndb::txn
