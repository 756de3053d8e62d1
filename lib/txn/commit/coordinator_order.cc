// A patient request waits for locks as if its operations ran one after the other: while one waits, none behind it holds
// a lock. So transactions that all lock in the same order cannot deadlock, although their branches run in parallel.
//
//   coordinator                         fragment A (rows 1, 3)     fragment B (rows 2, 4; 2 is locked)
//     | attempt 1, 2, 3, 4 ------------>| locks 1 and 3            | stops at 2
//     | retract from 2 on ------------->| releases 3               |
//     | execute 2 ------------------------------------------------>| waits, and locks 2
//     | attempt 3, 4 ------------------>| locks 3                  | locks 4
//
// Without a conflict, the first line is all. An operation that fails stops an attempt, too, and fails again when it is
// executed alone; so a failed request leaves no lock behind that operation.
#include "base/probe.h"
#include "txn/commit/coordinator.h"
#include "wire/range_lock.h"

namespace ndb::txn {
namespace {

using Stage = LockOrder::Stage;

// An attempt is at most twice as long as the last one got, so many conflicts still take linear time.
constexpr std::size_t kAttemptedMin = 16;

wire::Operation head_of(const Coordination& c, const RequestedOperation& o) {
  return load<wire::Operation>(c.body.data() + o.at);
}

bool has_only_ranges_until_conflict(const Coordination& c) {
  return std::ranges::all_of(c.operations, [&](const RequestedOperation& o) {
    if (!o.range) return false;
    const auto range = load<wire::RangeLock>(c.body.data() + o.at + sizeof(wire::Operation));
    if ((range.flags & wire::RangeLock::kRelease) != 0) return false;
    return (range.flags & wire::RangeLock::kUntilConflict) != 0;
  });
}

bool needs_attempt(const Coordination& c) {
  if (c.operations.size() == 1) return false;
  const auto has_all = [&](const RemoteBranch& b) { return b.sent.size() == c.operations.size(); };
  if (std::ranges::any_of(std::span(c.branches).first(c.branches_used), has_all)) return false;  // it keeps the order
  return std::ranges::none_of(c.operations, [&](const RequestedOperation& o) {
    const wire::Operation op = head_of(c, o);
    return op.kind < wire::Op::insert && (op.flags & (wire::kRange | wire::kUnlock)) != 0;
  });
}

// Keeps only the results before LockOrder::stop.
void drop_retracted_results(Coordination& c) {
  const LockOrder& order = c.order;
  const std::string results(c.results.view().substr(order.result_bytes));
  c.results.truncate(order.result_bytes);
  for (std::size_t i = order.begin; i < order.end; i++) {
    RequestedOperation& o = c.operations[i];
    if (o.follows || o.error == Error::lock_wait_timeout) continue;  // it was not sent
    if (i < order.stop) {
      NDB_CHECK(o.executed);
      const Bytes result = Bytes(results).substr(o.result_at - order.result_bytes, o.result_bytes);
      o.result_at = static_cast<std::uint32_t>(c.results.size());
      c.results.raw(result);
      continue;
    }
    o.executed = false;
    o.error = Error::ok;
    o.result_at = o.result_bytes = 0;
    if (head_of(c, o).kind >= wire::Op::insert) c.writes--;
  }
}

void refuse_remaining_ranges(Coordination& c) {
  for (RequestedOperation& o : std::span(c.operations).subspan(c.order.stop)) {
    o.executed = true;
    o.error = Error::lock_timeout;
  }
}

// The client has given up waiting for a read, so it has no use for the locks behind that one.
void skip_remaining_locks(Coordination& c) {
  for (RequestedOperation& o : std::span(c.operations).subspan(c.order.stop + 1)) {
    const wire::Operation op = head_of(c, o);
    if (op.kind >= wire::Op::insert || (op.flags & wire::kFailsAlone) == 0) continue;
    o.executed = true;
    o.error = Error::lock_wait_timeout;
  }
}

}  // namespace

// After plan_first_round(): decides whether that round is an attempt.
[[gnu::noinline]] Error Coordinator::plan_lock_order(Coordination& c) {
  if (c.prepares_early()) return Error::ok;  // a prepared branch cannot retract anything
  if (c.operations.empty() || (c.flags & wire::kKeepGoing) != 0) return Error::ok;
  if (has_only_ranges_until_conflict(c)) {
    // No range waits, so each goes to all its fragments at once.
    for (RemoteBranch& b : std::span(c.branches).first(c.branches_used)) b.sent.clear();
    for (std::size_t i = 0; i < c.operations.size(); i++) {
      RequestedOperation& o = c.operations[i];
      o.doubled = false;
      for (const FragmentId fragment : fragments_of_range(c, o)) {
        RemoteBranch& b = c.branches[branch_for(c, {head_of(c, o).table, fragment})];
        if (b.node == 0 || !context_.can_reach(b.node)) return Error::not_ready;
        b.sent.push_back(static_cast<std::uint16_t>(i));
      }
    }
  } else if (!needs_attempt(c)) {
    return Error::ok;
  }
  c.order = {.stage = Stage::attempting, .end = c.operations.size(), .stop = c.operations.size()};
  return Error::ok;
}

// All branches have answered, and none has failed. False: the first round is complete.
[[gnu::noinline]] bool Coordinator::continue_in_order(std::uint32_t n) {
  Coordination& c = coordinations_[n];
  LockOrder& order = c.order;
  NDB_CHECK(c.outstanding == 0);
  NDB_CHECK(order.stage != Stage::none);
  std::size_t next = order.end;
  if (order.stage == Stage::attempting && order.stop < order.end) {
    order.stage = Stage::retracting;
    drop_retracted_results(c);
    send_retractions(n);
    return true;
  }
  if (order.stage == Stage::retracting) {
    if (!c.operations[order.stop].range) {
      // Not together with the retractions: until they are done, this wait could close a cycle.
      order.stage = Stage::waiting;
      send_operations(n, order.stop, order.stop + 1);
      return true;
    }
    refuse_remaining_ranges(c);
  }
  if (order.stage == Stage::waiting) {
    if (c.operations[order.stop].error == Error::lock_wait_timeout) skip_remaining_locks(c);
    next = order.stop + 1;
  }
  if (next == c.operations.size()) {
    order.stage = Stage::none;
    return false;
  }
  const std::size_t length = std::max(kAttemptedMin, 2 * (next - order.begin));
  const std::size_t end = std::min(next + length, c.operations.size());
  order = {.stage = Stage::attempting, .begin = next, .end = end, .stop = end, .result_bytes = c.results.size()};
  send_operations(n, next, end);
  return true;
}

void Coordinator::send_operations(std::uint32_t n, std::size_t begin, std::size_t end) {
  Coordination& c = coordinations_[n];
  for (RemoteBranch& b : std::span(c.branches).first(c.branches_used)) {
    b.sent.assign(std::ranges::lower_bound(b.planned, begin), std::ranges::lower_bound(b.planned, end));
    std::erase_if(b.sent, [&](std::uint16_t i) { return c.operations[i].executed; });
    if (!b.sent.empty() && !context_.can_reach(b.node)) return abort(n, Error::node_failure, true);
  }
  send_round(n, false);
}

void Coordinator::send_retractions(std::uint32_t n) {
  NDB_PROBE("txn.attempt_retracted");
  Coordination& c = coordinations_[n];
  for (RemoteBranch& b : std::span(c.branches).first(c.branches_used)) {
    if (c.order.begin == 0) b.planned = b.sent;  // the first attempt has all operations
    const auto first_retracted = std::ranges::lower_bound(b.sent, c.order.stop);
    if (first_retracted == b.sent.end()) continue;
    if (!context_.can_reach(b.node)) return abort(n, Error::node_failure, true);
    NDB_CHECK(b.branch != 0);
    BranchExecute h{};
    h.coordinator = n;
    h.branch = b.branch;
    h.session = c.txn.session;
    h.number = c.txn.number;
    h.table = b.ref.table;
    h.fragment = b.ref.fragment;
    h.slot = static_cast<std::uint16_t>(&b - c.branches.data());
    h.flags = kBranchPatient | kBranchRetract;
    if (c.is_replayable) h.anchor.reserved = kBranchReplayable;
    Writer& w = context_.writer_to(b.node);
    const std::size_t at = wire::begin_message(w, wire::Type::branch_execute, b.worker, context_.worker);
    w.put(h);
    w.u16(static_cast<std::uint16_t>(first_retracted - b.sent.begin()));
    wire::end_message(w, at);
    b.busy = true;
    c.outstanding++;
  }
  NDB_CHECK(c.outstanding != 0);
}

}  // namespace ndb::txn
