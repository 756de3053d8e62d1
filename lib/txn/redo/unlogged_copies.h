// Rows that a reorganisation copies to new fragments here, and that go to a checkpoint instead of the redo log.
//
// Copies are logged until they are a fair part of the worker's rows, when a checkpoint is due. Once that has begun a
// fragment, it takes the further copies as they come, and stays open for them. So most rows are written once.
//
// Until that checkpoint is usable, a restart brings back only some of the copies, and each of those as it should be,
// because the changes of transactions are logged. A node gets the rest from its peer, and a whole cluster copies again
// or rolls the job back. The log keeps the heads of these records, so a recovery knows if it lacks rows.
#pragma once
#include <map>
#include <set>
#include <vector>

#include "txn/context.h"
#include "txn/replicas.h"

namespace ndb::txn {

class UnloggedCopies {
 public:
  UnloggedCopies(const Context& context, const Replicas& replicas) : context_(context), replicas_(replicas) {}

  // ---- the checkpoint under way
  void note_begin() { logged_bytes_ = 0; }
  void note_fragment(const Replica& r);  // it has begun this one
  void note_end() { taken_.clear(); }
  // True: these copied rows go to it, and not to the log.
  bool take(const Replica& r, std::size_t bytes, std::uint64_t checkpoint);
  bool expect_more() const;  // so it should stay open
  void stop_taking(const FragmentRef& ref) { taken_.erase(ref); }

  // ---- what a restart needs
  void owe(const FragmentRef& ref, std::uint64_t checkpoint) { needs_[ref] = checkpoint; }  // that one, or a later one
  void note_usable(std::uint64_t checkpoint);
  bool is_idle() const { return needs_.empty() && logged_bytes_ == 0; }  // the usual case, which needs no question
  void forget(const FragmentRef& ref);
  bool want_checkpoint(std::uint64_t last) const;
  std::vector<TableId> awaited_tables() const;  // whose jobs wait for one

 private:
  bool is_copied(const FragmentRef& ref) const;

  const Context& context_;
  const Replicas& replicas_;
  std::uint64_t logged_bytes_ = 0;  // of copies, since the last checkpoint began
  Time last_copy_ = 0;
  std::set<FragmentRef> taken_;
  std::map<FragmentRef, std::uint64_t> needs_;
};

}  // namespace ndb::txn
