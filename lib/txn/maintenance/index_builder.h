// Gives the replicas of this worker the ordered indexes of their tables, and builds those of tables that have rows, a
// piece at a time (engine/ordered_indexes.h). Writers keep the finished part up to date meanwhile.
//
// Pace: while clients are served, 64 rows every 200 us; otherwise 1,024 rows a step, one step after the other. It
// stops while DataMemory has no room for new rows. The node's heartbeats name the tables that are not finished, and the
// leader declares an index ready when no node names its table (control/index_watch.h).
//
// An index that ends with the key also gets a tree in the order of hashes, but only while clients ask for that
// (meta/ties.h).
#pragma once
#include <map>
#include <vector>

#include "txn/context.h"
#include "txn/replicas.h"

namespace ndb::txn {

class IndexBuilder {
 public:
  IndexBuilder(Context& context, Replicas& replicas) : context_(context), replicas_(replicas) {}

  void table_changed(TableState& t);  // it may have other indexes
  void wanted(const FragmentRef& f);  // a client asks for an index that its replica here lacks
  // A client reads this order. Returns null if the replica has no complete tree for it yet.
  const store::Tree* use(Replica& r, std::uint64_t index);
  void step();  // does nothing before wake()
  Time wake() const { return std::min(next_piece_, next_expiry_); }
  const std::vector<TableId>& unfinished() const { return unfinished_; }  // tables, ascending

 private:
  void list_unfinished();
  std::vector<std::uint64_t> orders_of(const meta::Table& table, const meta::OrderedIndex& index);
  void expire_hash_orders();

  Context& context_;
  Replicas& replicas_;
  std::vector<FragmentRef> building_;  // the last one first
  std::vector<TableId> unfinished_;
  std::map<std::pair<TableId, std::uint64_t>, Time> hash_orders_;  // until when each is kept
  Time next_piece_ = kNever, next_expiry_ = kNever;
  std::uint64_t served_ = 0;  // operations of clients, at the last piece
  Time beside_until_ = 0;     // clients count as active
  Time told_full_ = 0;
};

}  // namespace ndb::txn
