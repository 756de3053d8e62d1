// Row locks, and the queue of operations that wait: for a lock, or for anything else.
//
// A lock exists while a branch holds it or waits for it; store::Row::lock is its number. Its queue is served in order:
// when the last holder releases the lock, it is granted to the waiter at the head (or to all sharers at the head).
//
// A branch whose operation is pending is *parked*. It becomes ready when its lock is granted, or when somebody calls
// wake(); it then repeats its operation from the beginning and finds itself the owner.
// TransactionDeadlockDetectionTimeout bounds the wait, unless a patient branch waits for a lock (deadlocks.h).
#pragma once
#include <deque>
#include <functional>
#include <map>

#include "txn/branch.h"
#include "txn/context.h"
#include "txn/pool.h"
#include "wire/inspection.h"

namespace ndb::txn {

class LockTable {
 public:
  LockTable(Context& context, Pool<Branch>& branches);

  enum class Grant : std::uint8_t { granted, wait, full };
  // Locks a row of the branch's fragment. granted: *touched is the row's place in Branch::touched. wait: the branch is
  // parked in the lock's queue.
  Grant acquire(std::uint32_t id, store::RowRef row, LockMode mode, std::size_t* touched);
  // `row_goes`: the caller removes the row right after, so waiters start over with a new look-up.
  void release(std::uint32_t id, Touched& t, bool row_goes);
  // Cancels one grant of the lock, if the branch holds it. After the last exclusive one, the lock becomes shared. After
  // the last of all, it is released, and the last entry of Branch::touched fills the gap.
  void unlock(std::uint32_t id, std::uint32_t lock, LockMode mode);
  void restore(std::uint32_t id, const Attempt::Regrant& before);  // REQUIRES: later changes of the row are undone

  // ---- by store::Row::lock, where 0 is a row without a lock
  // The branch that holds it exclusively; 0 = none.
  std::uint32_t owner(std::uint32_t lock) const { return lock == 0 ? 0 : locks_[lock].owner; }
  // The owner's entry for the row.
  Touched& owned(std::uint32_t lock) { return branches_[locks_[lock].owner].touched[locks_[lock].touched]; }
  // A new sharer would have to wait.
  bool contended(std::uint32_t lock) const {
    return lock != 0 && (locks_[lock].owner != 0 || locks_[lock].wait_head != 0);
  }
  bool would_wait(std::uint32_t id, std::uint32_t lock, LockMode mode) const;  // in acquire()
  std::uint32_t size() const { return locks_.in_use(); }
  void row_moved(std::uint32_t lock, store::RowRef row) { locks_[lock].row = row; }

  // ---- waiting
  using Holder = std::pair<std::uint32_t, std::size_t>;  // a branch, and a place in its Branch::touched
  static constexpr std::size_t kInQueue = SIZE_MAX;      // instead of a place
  // Calls each(waiter, blocker) for the waiters of this lock; for each of them, the holders come first.
  void blockers(std::uint32_t lock, const std::function<void(std::uint32_t, Holder)>& each) const;
  void park(std::uint32_t id);
  void park_for_lock(std::uint32_t id);
  void park_until(std::uint32_t id, Time time);  // wake_punctual() then makes it ready
  void wake_punctual();
  void wake(std::uint32_t id);
  void leave(std::uint32_t id);  // it no longer waits
  // The next parked branch that is ready, or whose time is over (it has left its queue); 0 = none.
  std::uint32_t next_ready();
  std::uint32_t next_expired();
  Time next_deadline() const {
    if (!ready_.empty()) return context_.now;
    if (waits_.empty()) return kNever;
    return std::min(waits_.front().deadline, punctual_.empty() ? kNever : punctual_.begin()->first);
  }

  // ---- for people (lock_listing.cc)
  // A page of the requests on visible tables, from this RowLock::number on. Returns where the next begins; 0 = nowhere.
  std::uint64_t list_from(std::uint64_t number, const std::function<bool(TableId)>& visible,
                          std::vector<wire::RowLock>* page) const;
  Holder first_holder(std::uint32_t lock, std::uint32_t but) const;
  store::RowRef row_of(std::uint32_t lock) const { return locks_[lock].row; }
  static std::uint64_t bytes_of(const Branch& b) {  // its locks and changes
    return (b.touched.size() - b.released) * (sizeof(Touched) + sizeof(Lock)) + b.changes.size();
  }

 private:
  struct Lock {
    Replica* replica = nullptr;
    store::RowRef row = 0;
    std::uint32_t owner = 0;                     // the branch that holds it exclusively
    std::uint32_t touched = 0;                   // index of the Touched entry of the owner, or of `sharer`
    std::uint32_t sharer = 0;                    // one of the shared holders, or 0; the others are in further_sharers_
    std::uint32_t shared = 0;                    // number of shared holders
    std::uint32_t wait_head = 0, wait_tail = 0;  // branches, in order
    Time granted = 0;                            // to its owner, or to the first of its sharers
  };
  struct Wait {
    Time deadline;
    std::uint32_t branch;
    std::uint64_t ticket;
  };

  void end_wait(const Branch& branch, bool granted) const;
  wire::RowLock describe_wait(std::uint32_t id) const;
  wire::RowLock describe(Holder holder) const;
  static std::size_t touch(Branch& branch, store::RowRef row, std::uint32_t lock, LockMode mode);
  Grant join(std::uint32_t id, std::uint32_t lock, LockMode mode, std::size_t* touched);
  void pass_on(std::uint32_t id, std::uint32_t lock, bool row_goes);
  std::size_t share(std::uint32_t id, std::uint32_t lock);
  void unshare(std::uint32_t id, std::uint32_t lock);
  std::size_t find_shared(std::uint32_t id, std::uint32_t lock) const;
  void upgrade(std::uint32_t id, std::uint32_t lock, std::size_t touched);
  void downgrade(std::uint32_t id, Touched& t);
  void regrant(std::uint32_t id, std::size_t touched, LockMode mode);
  void enqueue(std::uint32_t id, std::uint32_t lock, LockMode mode);
  void grant_waiters(std::uint32_t lock);
  void free(std::uint32_t lock);

  Context& context_;
  Pool<Branch>& branches_;
  Pool<Lock> locks_;
  std::map<std::pair<std::uint32_t, std::uint32_t>, std::size_t> further_sharers_;  // lock and branch: its Touched
  std::deque<std::uint32_t> ready_;                                                 // branches
  std::deque<Wait> waits_;              // in order of deadline: the time-out is the same for all
  std::multimap<Time, Wait> punctual_;  // some of these, by the time at which they become ready
  std::uint64_t next_ticket_ = 1;
};

}  // namespace ndb::txn
