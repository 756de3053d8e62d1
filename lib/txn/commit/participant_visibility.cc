// Whether a read without a lock has to wait for a commit that is under way at this primary.
//
// A worker that has passed an epoch appends no further decision of it. What is left of that epoch is in the stream, or
// prepared. The decision about a prepared branch is no earlier than its bound, which its anchor raises when asked.
#include "txn/commit/participant.h"

namespace ndb::txn {
namespace {

constexpr Time kAskForBoundAfter = kMillisecond;  // most decisions come sooner

bool stream_will_show(const Replica& r, Epoch epoch) {
  Bytes records = r.buffer.view(r.buffer.begin()), body;
  for (RecordHead head; next_record(records, &head, &body);) {
    work::add(1);
    if (head.epoch <= epoch && (head.kind == RecordKind::write || head.kind == RecordKind::decide)) return true;
  }
  return false;
}

}  // namespace

// A relay may have told the coordinator already that the branch is prepared.
bool Participant::may_be_decided_by(std::uint32_t id, Epoch epoch) const {
  const Branch& branch = branches_[id];
  return branch.state == BranchState::logging && branch.relayed_in != 0 && branch.relayed_in <= epoch;
}

bool Participant::may_commit_by(const Prepared& q, Epoch epoch) {
  if (q.bound > epoch) return false;
  if (q.branch == 0) return true;
  Branch& branch = branches_[q.branch];
  if (q.resolved) return !branch.touched.empty();
  if (context_.now - std::max(branch.since, branch.asked_for_bound) < kAskForBoundAfter) return true;
  branch.asked_for_bound = context_.now;
  const FragmentRef ref = branch.replica->ref;
  if (const Context::Home home = context_.home(q.anchor.ref()); home.node != 0) {
    context_.send(home.node, home.worker, wire::Type::branch_ask,
                  BranchMessage{0, q.branch, branch.txn.session, branch.txn.number, ref.table, ref.fragment, 0,
                                q.anchor, Error::ok, kBranchBound, 0});
  }
  return true;
}

bool Participant::will_show(const Replica& r, Epoch epoch) {
  bool waits = stream_will_show(r, epoch);
  work::add((r.prepared.size() + r.pending.size()) / 4);
  for (const Pending& p : r.pending) waits = waits || (p.branch != 0 && may_be_decided_by(p.branch, epoch));
  r.prepared.each([&](const TxnId&, const Prepared& q) { waits = may_commit_by(q, epoch) || waits; });
  return waits;
}

// The branch that is committing a change of the row; 0 = none.
std::uint32_t Participant::writer_of(const Replica& r, Bytes key, std::uint64_t hash) const {
  const store::RowRef row = r.rows.find(key, hash);
  const std::uint32_t id = row == 0 ? 0 : locks_.owner(r.rows.row(row)->lock);
  return id != 0 && branches_[id].commit_under_way() ? id : 0;
}

bool Participant::will_show(const Replica& r, Epoch epoch, Bytes key, std::uint64_t hash) {
  if (r.appended == r.committed && r.prepared.empty()) return false;
  const std::uint32_t id = writer_of(r, key, hash);
  if (id == 0) return false;
  if (may_be_decided_by(id, epoch)) return true;
  const Prepared* q = r.prepared.find(branches_[id].txn);
  return q != nullptr ? may_commit_by(*q, epoch) : stream_will_show(r, epoch);
}

bool Participant::shows_in_part(const Replica& r, Bytes key, std::uint64_t hash) const {
  if (r.appended == r.committed && r.prepared.empty()) return false;
  const std::uint32_t id = writer_of(r, key, hash);
  if (id == 0) return false;
  const Branch& writer = branches_[id];
  return writer.state != BranchState::logging || writer.released > 0 || writer.relayed_in != 0;
}

}  // namespace ndb::txn
