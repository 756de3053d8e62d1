// The straight path: a transaction that is one write of a row that nobody has locked.
//
// Its branch and its lock are like any others, so waiters, failovers and listings treat them alike. But the branch goes
// from `free` to `logging` at once, and has no buffers: its change is in its record, and its only result is "ok".
// Whatever is unusual is left to the general path, which also words all refusals.
#include "txn/commit/participant.h"
#include "txn/reads/closed_epochs.h"

namespace ndb::txn {

[[gnu::flatten]] bool Participant::write_straight(const wire::Execute& head, const RequestedWrite& write,
                                                  env::LinkId link, std::uint64_t session, Replica& r) {
  store::SingleWrite w{{session, head.number}, write.op.hash, write.payload, false, false};
  store::RowRef row = 0;
  if (r.known_outcome(w.txn) != Outcome::unknown || !operations_.plan_straight(r, write, &w, &row)) return false;
  const std::uint32_t id = open(r, w.txn);
  if (id == 0) return false;
  Branch& branch = branches_[id];
  if (!operations_.lock_straight(id, w, row)) {
    end(id);
    return false;
  }
  context_.traffic.count(r, write.op.kind, w.hash, write.key);
  answers_client(branch, head, link);
  branch.straight = true;
  branch.enter(BranchState::logging);
  replication_.append(r, w, id);
  return true;
}

[[gnu::flatten]] void Participant::commit_straight(Replica& r, const Run& run) {
  for (std::size_t i = 0; i < run.writes.size(); i++) {
    const std::uint32_t id = run.branches[i];
    Branch& branch = branches_[id];
    replicas_.before_changes(r, run.epoch);
    operations_.apply_straight(id, run.writes[i].bytes, run.first + i);
    if (branch.link == 0 || context_.stopping) [[unlikely]] {
      write_committed(id, run.epoch);
      continue;
    }
    constexpr std::uint32_t kBytes = sizeof(wire::ExecuteReply) + sizeof(wire::OpResult);
    Writer& w = branch.durable ? clients_.writer_when_durable(branch.link, run.epoch)
                               : context_.closed->writer_for_commit(branch.link, run.epoch);
    char* p = wire::add_message(w, wire::Type::execute_reply, 0, context_.worker, kBytes);
    save(p, wire::ExecuteReply{branch.request, Error::ok, wire::TxnState::committed, stalled(), 1, 0,
                               context_.catalog->view});
    save(p + sizeof(wire::ExecuteReply), wire::OpResult{Error::ok, 0, 0});
    context_.counters.transaction_time.add(context_.now - branch.arrived);
    context_.counters.commits++;
    context_.views.end(branch.view);
    branch.reset_straight();
    close(id, branch);
  }
}

}  // namespace ndb::txn
