// A client's direct request (wire/direct.h). It is an attempt that is retracted at once unless it is complete.
#include "base/probe.h"
#include "txn/commit/operation_input.h"
#include "txn/commit/participant.h"
#include "wire/direct.h"

namespace ndb::txn {

// 0: the transaction has no branch here that waits for its next operations.
std::uint32_t Participant::idle_branch(const TxnId& t, FragmentRef ref) const {
  const Branches* open = open_in_.find(t);
  if (open == nullptr) return 0;
  for (const std::uint32_t id : open->all) {
    const Branch& branch = branches_[id];
    if (branch.replica->ref != ref || branch.txn != t) continue;
    const bool is_committing = branch.confirmed || branch.replica->stager == id;
    return branch.state == BranchState::idle && !is_committing && branch.view <= context_.catalog->view ? id : 0;
  }
  return 0;
}

std::uint32_t Participant::open_direct(const TxnId& t, const wire::DirectTarget& target, Replica& r) {
  const Anchor anchor{target.anchor_table, target.anchor_fragment, 0};
  const Context::Home home = context_.home(anchor.ref());
  if (home.node == 0 || !context_.can_reach(home.node) || anchor.ref() == r.ref) return 0;
  BranchExecute as_if{};
  as_if.session = t.session;
  as_if.number = t.number;
  as_if.view = target.view;
  const std::uint32_t id = admit_branch(as_if, &r, home.node) == Error::ok ? open(r, t) : 0;
  if (id == 0) return 0;
  NDB_PROBE("txn.branch_opened_directly");
  Branch& branch = branches_[id];
  branch.origin = t.number;  // a replayed transaction sends no direct request
  list(id);
  branch.coordinator_node = home.node;
  branch.coordinator_worker = home.worker;
  branch.anchor = anchor;
  branch.view = target.view;
  branch.unheard = true;
  return id;
}

// For the coordinator's first message to such a branch. 0: it is gone.
std::uint32_t Participant::hand_over(const TxnId& t, FragmentRef ref, std::uint32_t coordinator, std::uint16_t slot) {
  const std::uint32_t id = idle_branch(t, ref);
  if (id == 0 || !std::exchange(branches_[id].unheard, false)) return 0;
  branches_[id].coordinator = coordinator;
  branches_[id].slot = slot;
  return id;
}

void Participant::close_direct(const TxnId& t, FragmentRef ref) {
  NDB_PROBE("txn.branch_closed_directly");
  if (const std::uint32_t id = idle_branch(t, ref); id != 0 && branches_[id].unheard) end(id);
}

bool Participant::run_direct(const wire::Execute& head, Bytes operations, const wire::DirectTarget& target,
                             env::LinkId link, Replica& r) {
  NDB_CHECK(r.rows.cold() == nullptr);
  const TxnId txn{clients_.find(link)->session, head.number};
  std::uint32_t id = idle_branch(txn, r.ref);
  const bool opens = id == 0 && (head.flags & wire::kBegin) != 0;
  if (opens) id = open_direct(txn, target, r);
  if (id == 0) return false;
  Branch& branch = branches_[id];
  branch.flags = kBranchPatient | kBranchAttempt;
  branch.is_replayable = (head.request & wire::kReplayable) != 0;
  branch.replays = false;
  branch.held_in = 0;
  branch.steps = {target.step, 0};
  branch.since = context_.now;
  branch.request_operations(operations, head.operations);
  operations_.begin_attempt(id);
  wire::Operation op{};
  for (Bytes key, payload; branch.operations_left > 0; branch.operations_left--) {
    const bool is_valid = next_operation(operations, &op, &key, &payload);
    NDB_CHECK(is_valid);
    NDB_CHECK((op.flags & wire::kRange) == 0);
    const Progress progress = operations_.attempt(id, op, key, payload);
    if (progress == Progress::stopped) break;
    NDB_CHECK(progress == Progress::done);
    context_.traffic.count(r, op.kind, op.hash, key);
    branch.input_at += sizeof op + key.size() + payload.size();
  }
  const bool is_complete = std::exchange(branch.operations_left, 0) == 0;
  branch.flags = kBranchPatient;
  if (is_complete) {
    NDB_PROBE("txn.direct_request");
    std::uint16_t news = opens ? wire::kBranchIsNew : 0;
    if (branch.live > 0) news |= wire::kBranchHasChanges;
    Writer& w = context_.writer(link);
    const std::size_t at = wire::begin_message(w, wire::Type::execute_reply, 0, context_.worker);
    w.put(wire::ExecuteReply{head.request, Error::ok, wire::TxnState::open, 0, branch.results_count, news,
                             context_.catalog->view});
    w.raw(branch.results.view());
    wire::end_message(w, at);
    context_.counters.transaction_time.add(context_.now - context_.arrival());
  } else {
    NDB_PROBE("txn.direct_request_retracted");
    Slice whole = Slice::whole(context_);
    branch.attempt->kept = 0;
    operations_.retract(id, whole);
  }
  branch.attempt->savepoints.clear();
  branch.enter(BranchState::idle);
  clear_buffers({&branch.input, &branch.results}, kIdleBytesMax);
  branch.results_count = 0;
  if (opens && !is_complete) end(id);
  return is_complete;
}

}  // namespace ndb::txn
