// The locks of a worker, for ndbinfo.cluster_locks.
#include <set>

#include "base/hash.h"
#include "txn/lock_table.h"
#include "txn/operation_input.h"

namespace ndb::txn {

namespace {

// A branch's requests are numbered by their places in Branch::touched. The one that waits has none yet.
constexpr std::size_t kPlaceOfWaiter = limits::kChargedLocksMax;

std::uint64_t request_number(std::uint32_t branch, std::size_t place) { return branch * (kPlaceOfWaiter + 1) + place; }

wire::RowLock request_of(const Branch& branch, store::RowRef row, LockMode mode, Time duration) {
  const Bytes id(reinterpret_cast<const char*>(&branch.txn), sizeof branch.txn);
  return {.table = branch.replica->ref.table,
          .fragment = branch.replica->ref.fragment,
          .flags = mode == LockMode::exclusive ? std::uint8_t{wire::RowLock::kExclusive} : std::uint8_t{0},
          .row = row,
          .transaction = branch.moves_rows() ? 0 : block_hash(id) >> 1 | 1,
          .duration_ms = static_cast<std::uint64_t>(duration / kMillisecond)};
}

wire::Op pending_operation(const Branch& branch) {
  Bytes rest = branch.input.view().substr(std::min(branch.input_at, branch.input.size())), key, payload;
  wire::Operation op{};
  return branch.operations_left != 0 && next_operation(rest, &op, &key, &payload) ? op.kind : wire::Op::read;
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
  wire::RowLock held = request_of(branch, locks_[t.lock].row, t.mode, context_.now - locks_[t.lock].granted);
  if (first_holder(t.lock, 0) == holder) held.flags |= wire::RowLock::kFirstHolder;
  held.operation = t.removed                    ? wire::Op::remove
                   : t.inserted                 ? wire::Op::insert
                   : t.change != Touched::kNone ? wire::Op::update
                                                : wire::Op::read;
  held.number = request_number(holder.first, holder.second);
  return held;
}

bool LockTable::list(const std::function<bool(TableId)>& visible, std::vector<wire::RowLock>* all) const {
  std::vector<std::uint32_t> ids;
  for (const std::uint32_t id : branches_) {
    work::add(1);
    const Branch& branch = branches_[id];
    const bool locks = branch.wait_lock != 0 || !branch.touched.empty();
    if (locks && branch.replica != nullptr && visible(branch.replica->ref.table)) ids.push_back(id);
  }
  std::set<Holder> awaited;
  for (const std::uint32_t id : ids) {
    const Branch& branch = branches_[id];
    if (branch.wait_lock == 0) continue;
    if (all->size() + 2 > wire::kLocksListedMax) return false;
    wire::RowLock wait =
        request_of(branch, locks_[branch.wait_lock].row, branch.wait_mode, context_.now - branch.parked);
    wait.flags |= wire::RowLock::kWaits;
    wait.operation = pending_operation(branch);
    wait.number = request_number(id, kPlaceOfWaiter);
    if (const Holder holder = first_holder(branch.wait_lock, id); holder.first != 0) {
      wait.waits_for = request_number(holder.first, holder.second);
      if (awaited.insert(holder).second) all->push_back(describe(holder));
    }
    all->push_back(wait);
  }
  for (const std::uint32_t id : ids) {
    const Branch& branch = branches_[id];
    for (std::size_t place = branch.released; place < branch.touched.size(); place++) {
      if (branch.touched[place].lock == 0 || awaited.contains({id, place})) continue;
      if (all->size() == wire::kLocksListedMax) return false;
      all->push_back(describe({id, place}));
    }
  }
  return true;
}

}  // namespace ndb::txn
