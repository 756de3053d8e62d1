// Gives the replicas of this worker the ordered indexes of their tables, and builds those of tables that have rows, a
// piece at a time (engine/ordered_indexes.h). Writers keep the finished part up to date meanwhile.
//
// A replica that is being filled postpones its indexes: during a recovery, while a peer fills it, and while a job
// (meta/new_fragments.h) or a restore does. They are built afterwards, in the memory that was reserved for them.
//
// Pace: while clients are served, 40 us of work every 200 us; otherwise steps of 0.6 ms, one after the other. A new
// index waits while DataMemory has no room for new rows. The node's heartbeats name the tables that are not finished,
// and the leader declares an index ready when no node names its table (control/index_watch.h).
//
// An index that ends with the key also gets a tree in the order of hashes, but only while clients ask for that. They
// do as long as they keep a table open from before its conversion (meta/ties.h).
#pragma once
#include <algorithm>
#include <map>
#include <vector>

#include "txn/client_activity.h"
#include "txn/context.h"
#include "txn/replicas.h"

namespace ndb::txn {

class IndexBuilder {
 public:
  IndexBuilder(Context& context, Replicas& replicas) : context_(context), replicas_(replicas) {}

  void table_changed(TableState& t);  // it may have other indexes
  void wanted(const FragmentRef& f);  // a client asks for an index that its replica here lacks
  void added(Replica& r);
  void review(Replica& r);  // its filling may have ended
  void review(TableId table);
  void recovered();
  // For a client that fills the table. It lasts until resume(), a read of an index, a change of the table, or a pause
  // of the rows, so nothing depends on that client.
  void postpone(TableId table);
  bool resume(TableId table);  // true: none of its postponed indexes is left to build
  // A client reads this order. Returns null if the replica has no complete tree for it yet.
  const store::Tree* use(Replica& r, std::uint64_t index);
  void step();  // does nothing before wake()
  Time wake() const { return std::min({next_piece_, next_expiry_, next_look_}); }
  std::vector<TableId> unfinished() const;  // as in wire::Heartbeat, but in any order
  bool is_idle() const { return building_.empty(); }
  // A starting node waits for these two. Neither counts indexes that cannot be built now.
  bool is_busy() const { return !building_.empty() && !is_blocked_; }
  bool builds_recovered() const { return builds_recovered_; }

 private:
  bool is_filled_by_job(const Replica& r) const;
  void postpone(Replica& r) const;
  void resume_paused();
  bool lacks_memory(const Replica& r);
  void build_next();
  void warn_of_memory(const TableState& t);
  std::vector<std::uint64_t> orders_of(const meta::Table& table, const meta::OrderedIndex& index);
  void expire_hash_orders();

  Context& context_;
  Replicas& replicas_;
  ClientActivity clients_{context_};
  std::vector<FragmentRef> building_;   // the last one first
  std::map<FragmentRef, bool> queued_;  // the same. True: its indexes were postponed
  bool is_blocked_ = false, builds_recovered_ = false;
  std::map<std::pair<TableId, std::uint64_t>, Time> hash_orders_;  // until when each is kept
  std::map<TableId, std::uint64_t> loading_;  // by postpone(), each with its rows here at the last look
  Time next_piece_ = kNever, next_expiry_ = kNever, next_look_ = kNever;
  Time told_full_ = 0;
};

}  // namespace ndb::txn
