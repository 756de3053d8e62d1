// Rewrites the rows of this worker's replicas whose form is not what their table wants: when a column moves between
// memory and disk, or a table to another tablespace (engine/cold_rows.h). It changes no row's contents, so it needs
// neither locks nor redo. It leaves locked rows, and those that find no room, to a further pass.
//
// A *sweep* is a pass over all replicas with remnants. It finds the rows that the cleaner has had to leave behind, and
// reads them one by one, which has them repaired.
#pragma once
#include <optional>
#include <vector>

#include "txn/context.h"
#include "txn/maintenance/index_builder.h"
#include "txn/replicas.h"

namespace ndb::txn {

class StoragePass {
 public:
  StoragePass(Context& context, Replicas& replicas, IndexBuilder& index_builder)
      : context_(context), replicas_(replicas), index_builder_(index_builder) {}

  void look();  // some replica may need a pass
  void sweep();
  void step();
  Time wake() const { return reading_ ? kNever : next_step_; }

 private:
  void find_replica();
  void settle_some(Replica& r);

  Context& context_;
  Replicas& replicas_;
  IndexBuilder& index_builder_;
  FragmentRef next_;  // the walk over the replicas
  std::optional<FragmentRef> current_;
  bool sweeps_ = false, sweep_wanted_ = false;
  bool again_ = false;  // another walk follows
  bool reading_ = false;
  Time next_step_ = kNever;
  Time rest_ = 0;  // before that walk; it grows while rows stay behind
  store::Pins pins_;
  std::vector<store::RowRef> found_;  // scratch
};

}  // namespace ndb::txn
