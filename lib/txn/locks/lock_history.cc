#include "txn/locks/lock_history.h"

#include "base/probe.h"
#include "wire/range_lock.h"

namespace ndb::txn {
namespace {

constexpr std::size_t kRememberedLocksMax = 65536;

// Ranges are not compared with rows or with each other, so they conflict with everything in their fragment.
TxnId name_of_row(const wire::Operation& op) { return {op.table, op.hash}; }
TxnId name_of_any_lock(const Replica& r) { return {r.ref.table | std::uint64_t{1} << 32, r.ref.fragment}; }
TxnId name_of_any_range(const Replica& r) { return {r.ref.table | std::uint64_t{2} << 32, r.ref.fragment}; }

bool is_range(const wire::Operation& op) { return op.kind < wire::Op::insert && (op.flags & wire::kRange) != 0; }

bool takes_no_lock(const wire::Operation& op, Bytes payload) {
  if (op.kind >= wire::Op::insert) return false;
  if (op.kind == wire::Op::read || (op.flags & wire::kUnlock) != 0) return true;
  if (!is_range(op)) return false;
  const std::optional<wire::LockedRange> range = wire::read_range_lock(payload);
  return range && ((range->head.flags & wire::RangeLock::kRelease) != 0 || range->head.awaits_writers());
}

// While a row is locked in both of its places, the lock in the old one proves enough.
bool arrives_in(const Replica& r, const wire::Operation& op) {
  const meta::Distribution& d = r.table.table->distribution;
  if (d.next.empty() || d.phase < meta::Phase::doubling || d.phase > meta::Phase::switched) return false;
  const auto arrives = [&](std::uint16_t bucket) { return d.moves(bucket) && d.next[bucket] == r.ref.fragment; };
  if (!is_range(op)) return arrives(meta::bucket_of(op.hash));
  work::add(limits::kBuckets / 32);
  for (std::uint16_t bucket = 0; bucket < limits::kBuckets; bucket++) {
    if (arrives(bucket)) return true;
  }
  return false;
}

}  // namespace

void LockHistory::begin(View view) {
  if (std::exchange(context_.lock_history, this) == nullptr) since_ = view;
}

void LockHistory::end() {
  context_.lock_history = nullptr;
  locked_.clear();
}

[[gnu::noinline]] void LockHistory::note(const Replica& r, const wire::Operation& op, Bytes payload) {
  if (!covers(r) || takes_no_lock(op, payload)) return;
  if (locked_.size() >= kRememberedLocksMax) return end();
  for (const TxnId& name : {name_of_any_lock(r), is_range(op) ? name_of_any_range(r) : name_of_row(op)}) {
    Locked& locked = locked_.make(name);
    (op.kind == wire::Op::read_shared ? locked.shared : locked.exclusive) = context_.catalog->view;
  }
}

bool LockHistory::conflicts(const Replica& r, const wire::Operation& op) const {
  const auto is_in_the_way = [&](const TxnId& name) {
    const Locked* locked = locked_.find(name);
    if (locked == nullptr) return false;
    if (locked->exclusive >= r.primary_since) return true;
    return op.kind != wire::Op::read_shared && locked->shared >= r.primary_since;
  };
  if (is_range(op)) return is_in_the_way(name_of_any_lock(r));
  return is_in_the_way(name_of_row(op)) || is_in_the_way(name_of_any_range(r));
}

[[gnu::noinline]] bool LockHistory::admits(const Context& context, const Replica& r, const wire::Operation& op,
                                           Bytes payload, View held_in) {
  if (takes_no_lock(op, payload) || arrives_in(r, op)) return true;
  const LockHistory* history = context.lock_history;
  if (history == nullptr || !history->covers(r)) return false;
  if (held_in < r.former_view) return false;  // a further primary may have come in between
  if (!history->conflicts(r, op)) return true;
  NDB_PROBE("txn.replay_comes_too_late");
  return false;
}

}  // namespace ndb::txn
