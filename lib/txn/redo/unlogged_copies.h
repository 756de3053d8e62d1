// Rows that a reorganisation has copied to new fragments here, and that are in no redo log (meta/new_fragments.h).
//
// A checkpoint writes all rows of the worker. So copies are logged until they are a fair part of those, when one would
// be due anyway. The others are left to a checkpoint that begins when the copying has ended.
//
// Until then, a restart brings back only some of the copies, and each of those as it should be, because the changes of
// transactions are logged. A node gets the rest from its peer, and a whole cluster copies again or rolls the job back.
// The log keeps the heads of these records, so a recovery without that checkpoint knows that it lacks rows.
#pragma once
#include <map>
#include <vector>

#include "txn/context.h"
#include "txn/replicas.h"

namespace ndb::txn {

class UnloggedCopies {
 public:
  UnloggedCopies(const Context& context, const Replicas& replicas) : context_(context), replicas_(replicas) {}

  // True: these copied rows are left to the checkpoint with this id, or to a later one.
  bool take(const Replica& r, std::size_t bytes, std::uint64_t next_checkpoint);
  void owe(const FragmentRef& ref, std::uint64_t next_checkpoint) { needs_[ref] = next_checkpoint; }
  void note_checkpoint() { logged_bytes_ = 0; }  // one begins
  void note_usable(std::uint64_t checkpoint);    // a restart would use this one
  void forget(const FragmentRef& ref) { needs_.erase(ref); }

  bool await_later_than(std::uint64_t checkpoint) const;  // some job does
  std::vector<TableId> awaited_tables() const;

 private:
  bool is_copied(const FragmentRef& ref) const;

  const Context& context_;
  const Replicas& replicas_;
  std::uint64_t logged_bytes_ = 0;              // of copies, since the last checkpoint began
  std::map<FragmentRef, std::uint64_t> needs_;  // the first checkpoint that will have all its rows
};

}  // namespace ndb::txn
