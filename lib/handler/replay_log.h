// The locks and writes of a transaction's first statement. If a temporary error ends the transaction, a new one takes
// the same locks, verifies that their rows are unchanged, and repeats the writes. The statement then goes on.
#pragma once
#include "handler/write.h"

namespace ndb::handler {

class ReplayLog {
 public:
  static constexpr std::size_t kEntriesMax = 4096;  // of each kind; a larger statement is not replayed

  bool is_complete() const { return is_complete_; }  // it has all that the transaction has done
  void start() {                                     // REQUIRES: the transaction has done nothing
    abandon();
    is_complete_ = true;
  }
  void abandon() {
    is_complete_ = false;
    locks_.clear();
    writes_.clear();
  }

  void add(LockSet::TakenLock lock) { append(locks_, std::move(lock)); }
  void add(Write write) { append(writes_, std::move(write)); }  // that the cluster has accepted

  const std::vector<LockSet::TakenLock>& locks() const { return locks_; }
  const std::vector<Write>& writes() const { return writes_; }

 private:
  template <class Entry>
  void append(std::vector<Entry>& entries, Entry&& entry) {
    if (entries.size() == kEntriesMax) abandon();
    if (is_complete_) entries.push_back(std::forward<Entry>(entry));
  }

  bool is_complete_ = false;
  std::vector<LockSet::TakenLock> locks_;
  std::vector<Write> writes_;
};

}  // namespace ndb::handler
