// Two ways to undo a part of a branch. A rollback to a savepoint (wire/steps.h) keeps the locks, because the client has
// seen their rows. The retraction of an attempt (coordinator_order.cc) releases them.
#include "base/probe.h"
#include "txn/commit/operations.h"

namespace ndb::txn {

// A row that the branch has inserted keeps its place, because it has the lock.
void Operations::undo_last_change(Branch& branch) {
  const Undo u = branch.undo.back();
  branch.undo.pop_back();
  Touched& t = locks_.owned(u.lock);
  if (t.change != Touched::kNone) {
    branch.changes.truncate(t.change);
    branch.live--;
  }
  t.change = u.change;
  t.removed = u.change == Touched::kNone ? t.inserted : u.removed;
  if (u.change == Touched::kNone) return;
  auto c = ndb::load<Change>(branch.changes.data() + u.change);
  c.kind = u.removed ? ChangeKind::remove : ChangeKind::put;
  branch.changes.patch(u.change, c);
  branch.dead--;
  branch.live++;
}

bool Operations::roll_back(std::uint32_t id, Slice& slice) {
  Branch& branch = branches_[id];
  while (!branch.undo.empty() && branch.undo.back().step >= branch.steps.undo_from) {
    if (slice.over()) return false;
    NDB_PROBE("txn.change_undone");
    undo_last_change(branch);
    if (branch.replica->ranged != 0) ranges_.changes_undone(id);
  }
  branch.steps.undo_from = 0;
  return true;
}

void Operations::discard_changes(std::uint32_t id) {
  Branch& branch = branches_[id];
  work::add(branch.touched.size() / 8);
  for (Touched& t : branch.touched) {
    t.change = Touched::kNone;
    t.removed = t.inserted;
    t.grants = {};
  }
  branch.changes.clear();
  branch.undo.clear();
  branch.attempt.reset();
  branch.dead = branch.live = 0;
  branch.staged_upto = branch.staged_bytes = 0;
  if (branch.replica->ranged != 0) ranges_.changes_undone(id);
}

// ---- attempts

[[gnu::noinline]] void Operations::begin_attempt(std::uint32_t id) {
  Branch& branch = branches_[id];
  if (branch.attempt == nullptr) branch.attempt = std::make_unique<Attempt>();
  branch.attempt->savepoints.clear();
  branch.attempt->savepoints.reserve(branch.operations_left);
  branch.attempt->regrants.clear();
  branch.refusal = Error::row_locked;  // so a conflict does not count as a lock wait
  // No rollback goes back beyond a request without a step.
  if (!branch.undo.empty() && branch.undo.back().step == 0) branch.undo.clear();
  if (branch.replica->ranged != 0) ranges_.begin_attempt(id);
}

[[gnu::noinline]] Progress Operations::attempt(std::uint32_t id, wire::Operation op, Bytes key, Bytes payload) {
  Branch& branch = branches_[id];
  Attempt& attempt = *branch.attempt;
  const std::uint16_t completed = branch.results_count;
  const std::size_t result_bytes = branch.results.size();
  if (attempt.savepoints.size() == completed)  // otherwise the operation is being resumed
    attempt.savepoints.push_back({branch.touched.size(), branch.undo.size(), attempt.regrants.size()});
  NDB_CHECK(attempt.savepoints.size() == completed + 1u);
  if ((op.flags & wire::kRange) != 0) op.flags &= static_cast<std::uint8_t>(~wire::kNoWait);  // a conflict stops it

  const Progress progress = execute(id, op, key, payload);
  if (progress != Progress::failed && !branch.waits_for_lock()) return progress;
  locks_.leave(id);
  ranges_.give_up(id);
  branch.results.truncate(result_bytes);
  branch.results_count = completed;
  branch.first_error = Error::ok;
  return Progress::stopped;
}

[[gnu::noinline]] bool Operations::retract(std::uint32_t id, Slice& slice) {
  Branch& branch = branches_[id];
  Attempt& attempt = *branch.attempt;
  NDB_CHECK(attempt.kept < attempt.savepoints.size());
  const Attempt::Savepoint savepoint = attempt.savepoints[attempt.kept];
  while (branch.undo.size() > savepoint.undo) {
    if (slice.over()) return false;
    undo_last_change(branch);
  }
  for (; attempt.regrants.size() > savepoint.regrants; attempt.regrants.pop_back()) {
    if (slice.over()) return false;
    locks_.restore(id, attempt.regrants.back());
  }
  for (; branch.touched.size() > savepoint.touched; branch.touched.pop_back()) {
    if (slice.over()) return false;
    Touched& t = branch.touched.back();
    NDB_CHECK(t.change == Touched::kNone);
    locks_.release(id, t, t.inserted);
    if (t.inserted) branch.replica->rows.remove_ref(t.row, t.hash);
  }
  if (branch.replica->ranged != 0) {
    ranges_.retract(id);
    ranges_.wake_behind(id);
  }
  return true;
}

}  // namespace ndb::txn
