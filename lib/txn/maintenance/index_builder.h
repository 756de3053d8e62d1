// Gives the replicas of this worker the ordered indexes of their tables, and builds those of tables that have rows, a
// piece at a time (engine/ordered_indexes.h). Writers keep the finished part up to date meanwhile.
//
// Pace: while clients are served, 64 rows every 200 us; otherwise 1,024 rows a step, one step after the other. It
// stops while DataMemory has no room for new rows. The node's heartbeats name the tables that are not finished, and the
// leader declares an index ready when no node names its table (control/index_watch.h).
#pragma once
#include <vector>

#include "txn/context.h"
#include "txn/replicas.h"

namespace ndb::txn {

class IndexBuilder {
 public:
  IndexBuilder(Context& context, Replicas& replicas) : context_(context), replicas_(replicas) {}

  void table_changed(TableState& t);  // it may have other indexes
  void wanted(const FragmentRef& f);  // a client asks for an index that its replica here lacks
  void step();                        // does nothing before wake()
  Time wake() const { return next_piece_; }
  const std::vector<TableId>& unfinished() const { return unfinished_; }  // tables, ascending

 private:
  void list_unfinished();

  Context& context_;
  Replicas& replicas_;
  std::vector<FragmentRef> building_;  // the last one first
  std::vector<TableId> unfinished_;
  Time next_piece_ = kNever;
  std::uint64_t served_ = 0;  // operations of clients, at the last piece
  Time beside_until_ = 0;     // clients count as active
  Time told_full_ = 0;
};

}  // namespace ndb::txn
