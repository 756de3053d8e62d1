#include "txn/locks/lock_table.h"

namespace ndb::txn {

LockTable::LockTable(Context& context, Pool<Branch>& branches)
    : context_(context), branches_(branches), locks_(limits::kChargedLocksMax) {}

std::size_t LockTable::touch(Branch& branch, store::RowRef row, std::uint32_t lock, LockMode mode) {
  Touched t;
  t.row = row;
  t.lock = lock;
  t.mode = mode;
  t.grants.add(mode);
  constexpr std::size_t kCopiedMax = 16384;  // beyond that it never moves again; unused pages cost nothing
  if (branch.touched.size() == kCopiedMax) branch.touched.reserve(limits::kRowLocksMax);
  branch.touched.push_back(t);
  return branch.touched.size() - 1;
}

// Returns the row's place in Branch::touched.
std::size_t LockTable::share(std::uint32_t id, std::uint32_t n) {
  Lock& l = locks_[n];
  NDB_CHECK(l.owner == 0);
  const std::size_t touched = touch(branches_[id], l.row, n, LockMode::shared);
  l.shared++;
  if (l.sharer == 0) {
    l.sharer = id;
    l.touched = static_cast<std::uint32_t>(touched);
  } else {
    further_sharers_[{n, id}] = touched;
  }
  return touched;
}

void LockTable::unshare(std::uint32_t id, std::uint32_t n) {
  Lock& l = locks_[n];
  if (l.sharer == id) {
    l.sharer = 0;
  } else {
    NDB_CHECK(further_sharers_.erase({n, id}) == 1);
  }
  l.shared--;
}

// The same place, if the branch shares the lock; else SIZE_MAX.
std::size_t LockTable::find_shared(std::uint32_t id, std::uint32_t n) const {
  if (locks_[n].sharer == id) return locks_[n].touched;
  const auto found = further_sharers_.find({n, id});
  return found == further_sharers_.end() ? SIZE_MAX : found->second;
}

// The only sharer becomes the owner.
void LockTable::upgrade(std::uint32_t id, std::uint32_t n, std::size_t touched) {
  unshare(id, n);
  Lock& l = locks_[n];
  NDB_CHECK(l.shared == 0);
  l.owner = id;
  l.touched = static_cast<std::uint32_t>(touched);
  branches_[id].touched[touched].mode = LockMode::exclusive;
}

LockTable::Grant LockTable::acquire(std::uint32_t id, store::RowRef row_ref, LockMode mode, std::size_t* touched) {
  Branch& branch = branches_[id];
  store::Row* row = branch.replica->rows.row(row_ref);
  if (row->lock != 0) return join(id, row->lock, mode, touched);
  const std::uint32_t n = locks_.take();
  if (n == 0) return Grant::full;
  Lock& l = locks_[n];
  l = Lock{.replica = branch.replica, .row = row_ref, .granted = context_.now};
  row->lock = n;
  if (mode == LockMode::exclusive) {
    *touched = touch(branch, row_ref, n, mode);
    l.owner = id;
    l.touched = static_cast<std::uint32_t>(*touched);
  } else {
    *touched = share(id, n);
  }
  return Grant::granted;
}

// The lock exists.
[[gnu::noinline]] LockTable::Grant LockTable::join(std::uint32_t id, std::uint32_t n, LockMode mode,
                                                   std::size_t* touched) {
  Lock& l = locks_[n];
  if (l.owner == id) {
    *touched = l.touched;
    regrant(id, *touched, mode);
    return Grant::granted;
  }
  if (l.owner == 0) {
    const std::size_t mine = find_shared(id, n);
    if (mine != SIZE_MAX) {
      if (mode == LockMode::shared || l.shared == 1) {
        regrant(id, mine, mode);
        if (mode == LockMode::exclusive) upgrade(id, n, mine);
        *touched = mine;
        return Grant::granted;
      }
    } else if (mode == LockMode::shared && l.wait_head == 0) {
      *touched = share(id, n);
      return Grant::granted;
    }
  }
  enqueue(id, n, mode);
  return Grant::wait;
}

// One more operation relies on a lock that the branch holds.
void LockTable::regrant(std::uint32_t id, std::size_t touched, LockMode mode) {
  Branch& branch = branches_[id];
  Touched& t = branch.touched[touched];
  if (branch.attempts()) branch.attempt->regrants.push_back({touched, t.mode, t.grants});
  t.grants.add(mode);
}

void LockTable::restore(std::uint32_t id, const Attempt::Regrant& before) {
  NDB_CHECK(before.touched < branches_[id].touched.size());
  Touched& t = branches_[id].touched[before.touched];
  t.grants = before.grants;
  if (t.mode != before.mode) downgrade(id, t);
}

// The owner becomes the only sharer.
void LockTable::downgrade(std::uint32_t id, Touched& t) {
  Lock& l = locks_[t.lock];
  NDB_CHECK(l.owner == id);
  NDB_CHECK(t.change == Touched::kNone);
  t.mode = LockMode::shared;
  l.owner = 0;
  l.sharer = id;
  l.shared = 1;
  grant_waiters(t.lock);
}

void LockTable::unlock(std::uint32_t id, std::uint32_t n, LockMode mode) {
  if (n == 0) return;
  const std::size_t place = locks_[n].owner == id ? locks_[n].touched : find_shared(id, n);
  if (place == SIZE_MAX) return;
  std::vector<Touched>& touched = branches_[id].touched;
  Touched& t = touched[place];
  t.grants.cancel(mode);
  if (t.grants.any_exclusive() || t.inserted) return;
  if (t.grants.any()) {
    if (t.mode == LockMode::exclusive) downgrade(id, t);
    return;
  }
  NDB_CHECK(t.change == Touched::kNone);
  release(id, t, false);
  t = touched.back();
  touched.pop_back();
  if (place == touched.size()) return;
  Lock& moved = locks_[t.lock];
  if (moved.owner == id || moved.sharer == id) {
    moved.touched = static_cast<std::uint32_t>(place);
  } else {
    further_sharers_.at({t.lock, id}) = place;
  }
}

bool LockTable::would_wait(std::uint32_t id, std::uint32_t lock, LockMode mode) const {
  if (lock == 0) return false;
  const Lock& l = locks_[lock];
  if (l.owner != 0) return l.owner != id;
  const bool shares = find_shared(id, lock) != SIZE_MAX;
  return mode == LockMode::shared ? !shares && l.wait_head != 0 : !shares || l.shared > 1;
}

void LockTable::release(std::uint32_t id, Touched& t, bool row_goes) {
  const std::uint32_t n = t.lock;
  t.lock = 0;
  Lock& l = locks_[n];
  if (l.owner != id || l.wait_head != 0) return pass_on(id, n, row_goes);
  l.owner = 0;
  free(n);
}

// Others share the lock, or wait for it.
[[gnu::noinline]] void LockTable::pass_on(std::uint32_t id, std::uint32_t n, bool row_goes) {
  Lock& l = locks_[n];
  if (l.owner == id) {
    l.owner = 0;
  } else {
    unshare(id, n);
  }
  if (!row_goes) {
    grant_waiters(n);
    return;
  }
  NDB_CHECK(l.owner == 0 && l.shared == 0);
  while (l.wait_head != 0) {
    const std::uint32_t waiter = l.wait_head;
    l.wait_head = branches_[waiter].wait_next;
    wake(waiter);
  }
  free(n);
}

// Grants a lock to the waiters at the head of its queue that can have it now. Frees the lock when it is unused.
// A waiter's grant is counted when it repeats its operation, not here.
void LockTable::grant_waiters(std::uint32_t n) {
  Lock& l = locks_[n];
  while (l.wait_head != 0 && l.owner == 0) {
    const std::uint32_t id = l.wait_head;
    Branch& branch = branches_[id];
    if (l.shared == 0) l.granted = context_.now;
    if (branch.wait_mode == LockMode::shared) {
      share(id, n);
      branch.touched.back().grants = {};
    } else if (l.shared == 0) {
      l.owner = id;
      l.touched = static_cast<std::uint32_t>(touch(branch, l.row, n, LockMode::exclusive));
      branch.touched.back().grants = {};
    } else {
      const std::size_t mine = l.shared == 1 ? find_shared(id, n) : SIZE_MAX;
      if (mine == SIZE_MAX) break;
      upgrade(id, n, mine);
    }
    l.wait_head = branch.wait_next;
    if (l.wait_head == 0) l.wait_tail = 0;
    wake(id);
  }
  if (l.owner == 0 && l.shared == 0 && l.wait_head == 0) free(n);
}

void LockTable::free(std::uint32_t n) {
  const Lock& l = locks_[n];
  l.replica->rows.row(l.row)->lock = 0;
  locks_.give(n);
}

// ---- waiting

void LockTable::enqueue(std::uint32_t id, std::uint32_t n, LockMode mode) {
  park_for_lock(id);
  Branch& branch = branches_[id];
  branch.wait_lock = n;
  branch.wait_mode = mode;
  Lock& l = locks_[n];
  if (l.wait_head != 0 && find_shared(id, n) != SIZE_MAX) {  // the other waiters wait for it anyway
    branch.wait_next = std::exchange(l.wait_head, id);
    return;
  }
  if (l.wait_tail != 0) {
    branches_[l.wait_tail].wait_next = id;
  } else {
    l.wait_head = id;
  }
  l.wait_tail = id;
}

void LockTable::park(std::uint32_t id) {
  Branch& branch = branches_[id];
  NDB_CHECK(branch.wait_ticket == 0);
  branch.wait_lock = 0;
  branch.wait_next = 0;
  branch.waits_for_range = false;
  branch.parked = context_.now;
  branch.wait_ticket = next_ticket_++;
  waits_.push_back({context_.now + context_.lock_wait, id, branch.wait_ticket});
}

void LockTable::park_until(std::uint32_t id, Time time) {
  park(id);
  punctual_.emplace(time, waits_.back());
}

void LockTable::wake_punctual() {
  for (; !punctual_.empty() && punctual_.begin()->first <= context_.now; punctual_.erase(punctual_.begin())) {
    const Wait& w = punctual_.begin()->second;
    if (branches_.used(w.branch) && branches_[w.branch].wait_ticket == w.ticket) wake(w.branch);
  }
}

void LockTable::park_for_lock(std::uint32_t id) {
  park(id);
  context_.counters.lock_waits += branches_[id].refusal == Error::ok ? 1 : 0;
  if (const Branch& b = branches_[id]; b.refusal == Error::ok)
    context_.traffic.count_wait(*b.replica, b.pending_kind());
  context_.report_waits_at = std::min(context_.report_waits_at, context_.now + limits::kWaitReportedAfter);
}

// A waiter needs no edge to those that the exclusive waiter before it has one to. Still, a few holders are named, so
// that a cycle does not pass through transactions that merely stand in the same queue.
void LockTable::blockers(std::uint32_t n, const std::function<void(std::uint32_t, Holder)>& each) const {
  constexpr std::size_t kFewHolders = 8;
  const Lock& l = locks_[n];
  std::vector<Holder> holders;
  if (l.owner != 0 || l.sharer != 0) holders.emplace_back(l.owner != 0 ? l.owner : l.sharer, l.touched);
  for (auto i = further_sharers_.lower_bound({n, 0}); i != further_sharers_.end() && i->first.first == n; ++i)
    holders.emplace_back(i->first.second, i->second);
  std::uint32_t last_exclusive = 0;
  std::vector<std::uint32_t> sharers;  // that wait behind it
  for (std::uint32_t id = l.wait_head; id != 0; id = branches_[id].wait_next) {
    const bool exclusive = branches_[id].wait_mode == LockMode::exclusive;
    const bool conflicts = exclusive || l.owner != 0;
    for (std::size_t i = 0; conflicts && i < holders.size() && (last_exclusive == 0 || i < kFewHolders); i++) {
      if (holders[i].first != id) each(id, holders[i]);
    }
    if (last_exclusive != 0) each(id, {last_exclusive, kInQueue});
    if (!exclusive) {
      sharers.push_back(id);
      continue;
    }
    for (const std::uint32_t ahead : std::exchange(sharers, {})) each(id, {ahead, kInQueue});
    last_exclusive = id;
  }
}

void LockTable::end_wait(const Branch& branch, bool granted) const {
  if (branch.waits_for_lock() && (branch.refusal == Error::ok || branch.state == BranchState::waiting))
    TrafficMeter::end_wait(*branch.replica, branch.pending_kind(), granted, context_.now - branch.parked);
}

void LockTable::wake(std::uint32_t id) {
  Branch& branch = branches_[id];
  end_wait(branch, true);
  branch.wait_ticket = 0;
  branch.wait_lock = 0;
  branch.wait_next = 0;
  ready_.push_back(id);
}

void LockTable::leave(std::uint32_t id) {
  Branch& branch = branches_[id];
  if (branch.wait_ticket == 0) return;
  end_wait(branch, false);
  branch.wait_ticket = 0;
  if (branch.wait_lock == 0) return;
  const std::uint32_t n = branch.wait_lock;
  Lock& l = locks_[n];
  std::uint32_t before = 0;
  std::uint32_t at = l.wait_head;
  while (at != 0 && at != id) {
    before = at;
    at = branches_[at].wait_next;
  }
  NDB_CHECK(at == id);
  if (before != 0) {
    branches_[before].wait_next = branch.wait_next;
  } else {
    l.wait_head = branch.wait_next;
  }
  if (l.wait_tail == id) l.wait_tail = before;
  branch.wait_lock = 0;
  branch.wait_next = 0;
  // Sharers may have queued behind the exclusive waiter that has just left.
  grant_waiters(n);
}

std::uint32_t LockTable::next_ready() {
  while (!ready_.empty()) {
    const std::uint32_t id = ready_.front();
    ready_.pop_front();
    if (branches_.used(id) && branches_[id].state == BranchState::waiting && branches_[id].wait_ticket == 0) return id;
  }
  return 0;
}

std::uint32_t LockTable::next_expired() {
  while (!waits_.empty()) {
    const Wait w = waits_.front();
    const bool waits = branches_.used(w.branch) && branches_[w.branch].wait_ticket == w.ticket;
    if (waits && w.deadline > context_.now) return 0;
    waits_.pop_front();
    if (!waits) continue;
    const Branch& b = branches_[w.branch];
    if (b.is_patient() && b.waits_for_lock() && (!context_.stopping || b.is_replayable)) {
      waits_.push_back({context_.now + std::max(context_.lock_wait, kMillisecond), w.branch, w.ticket});
      continue;
    }
    leave(w.branch);
    return w.branch;
  }
  return 0;
}

}  // namespace ndb::txn
