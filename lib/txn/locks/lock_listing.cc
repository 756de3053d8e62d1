// The locks of a worker, for ndbinfo.cluster_locks.
#include "txn/locks/lock_table.h"

namespace ndb::txn {

namespace {

// A branch's requests are numbered by their places in Branch::touched. The one that waits has none yet.
constexpr std::size_t kPlaceOfWaiter = limits::kChargedLocksMax;

std::uint64_t request_number(std::uint32_t branch, std::size_t place) { return branch * (kPlaceOfWaiter + 1) + place; }

wire::RowLock request_of(const Context& context, const Branch& branch, store::RowRef row, LockMode mode, Time since) {
  return {.table = branch.replica->ref.table,
          .fragment = branch.replica->ref.fragment,
          .flags = mode == LockMode::exclusive ? std::uint8_t{wire::RowLock::kExclusive} : std::uint8_t{0},
          .row = row,
          .transaction = branch.moves_rows() ? 0 : wire::id_of_transaction(branch.txn),
          .duration_ms = static_cast<std::uint64_t>((context.now - since) / kMillisecond)};
}

}  // namespace

// The owner, or else the sharer that comes first, apart from `but`. Its branch is 0 if there is none.
LockTable::Holder LockTable::first_holder(std::uint32_t lock, std::uint32_t but) const {
  const Lock& l = locks_[lock];
  if (l.owner != 0) return {l.owner, l.touched};
  if (l.sharer != 0 && l.sharer != but) return {l.sharer, l.touched};
  for (auto i = further_sharers_.lower_bound({lock, 0}); i != further_sharers_.end() && i->first.first == lock; ++i) {
    if (i->first.second != but) return {i->first.second, i->second};
  }
  return {0, 0};
}

wire::RowLock LockTable::describe(Holder holder) const {
  const Branch& branch = branches_[holder.first];
  const Touched& t = branch.touched[holder.second];
  wire::RowLock held = request_of(context_, branch, locks_[t.lock].row, t.mode, locks_[t.lock].granted);
  if (first_holder(t.lock, 0) == holder) held.flags |= wire::RowLock::kFirstHolder;
  held.operation = t.removed                    ? wire::Op::remove
                   : t.inserted                 ? wire::Op::insert
                   : t.change != Touched::kNone ? wire::Op::update
                                                : wire::Op::read;
  held.number = request_number(holder.first, holder.second);
  return held;
}

wire::RowLock LockTable::describe_wait(std::uint32_t id) const {
  const Branch& branch = branches_[id];
  wire::RowLock wait = request_of(context_, branch, locks_[branch.wait_lock].row, branch.wait_mode, branch.parked);
  wait.flags |= wire::RowLock::kWaits;
  wait.operation = branch.pending_kind();
  wait.number = request_number(id, kPlaceOfWaiter);
  if (const Holder holder = first_holder(branch.wait_lock, id); holder.first != 0)
    wait.waits_for = request_number(holder.first, holder.second);
  return wait;
}

std::uint64_t LockTable::list_from(std::uint64_t number, const std::function<bool(TableId)>& visible,
                                   std::vector<wire::RowLock>* page) const {
  std::size_t visited = 0;
  for (const std::uint32_t id : branches_) {
    if (request_number(id, kPlaceOfWaiter) < number) continue;
    if (++visited > wire::kLocksInPage) return request_number(id, 0);
    const Branch& branch = branches_[id];
    if (branch.replica == nullptr || !visible(branch.replica->ref.table)) continue;
    const std::size_t first = number - std::min(number, request_number(id, 0));
    for (std::size_t place = std::max(first, branch.released); place < branch.touched.size(); place++) {
      if (++visited > wire::kLocksInPage) return request_number(id, place);
      work::add(1);
      if (branch.touched[place].lock != 0) page->push_back(describe({id, place}));
    }
    if (branch.wait_lock != 0) page->push_back(describe_wait(id));
  }
  return 0;
}

}  // namespace ndb::txn
