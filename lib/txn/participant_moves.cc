// The locks that a participant holds for a reorganisation, on the rows that it moves.
#include "txn/participant.h"

namespace ndb::txn {

using wire::Op;
using wire::Operation;
using wire::OpResult;

std::uint32_t Participant::hold_rows(Replica& r) {
  const std::uint32_t id = open(r, {});
  if (id != 0) branches_[id].state = BranchState::idle;
  return id;
}

LockTable::Grant Participant::share(std::uint32_t id, store::RowRef row) {
  if (locks_.contended(branches_[id].replica->rows.row(row)->lock)) return LockTable::Grant::wait;
  std::size_t touched = 0;
  return locks_.acquire(id, row, LockMode::shared, &touched);
}

bool Participant::request_row(Replica& r, Bytes key, std::uint64_t hash) {
  const std::uint32_t id = open(r, {0, hash});
  if (id == 0) return false;
  held_.clear();
  held_.put(Operation{Op::read_shared, 0, static_cast<std::uint16_t>(key.size()), 0, r.ref.table, hash});
  held_.raw(key);
  branches_[id].wanted_key = key;
  branches_[id].request_operations(held_.view(), 1);
  run(id);
  return true;
}

// The end of request_row: the lock is held, or the row is gone by now (no image), or it must be tried again (!ok).
void Participant::tell_row_locked(std::uint32_t id, bool ok) {
  const Branch& branch = branches_[id];
  Reader in(branch.results.view());
  const auto result = in.get<OpResult>();
  const std::string image(ok && result.error == Error::ok ? in.raw(result.bytes) : Bytes{});
  const std::string key = branch.wanted_key;
  if (row_locked) row_locked(branch.replica->ref, id, ok, image, key, branch.txn.number);
}

void Participant::release_rows(std::uint32_t id) {
  if (branches_.used(id) && branches_[id].moves_rows()) end(id);
}

// Open transactions do not matter, whatever they have locked: their changes enter no checksum before they commit.
bool Participant::commits_in(const Replica& r, std::uint16_t from, std::uint16_t to) const {
  if (r.branches == 0) return false;
  for (const std::uint32_t id : branches_) {
    const Branch& branch = branches_[id];
    if (branch.replica != &r || !branch.commit_under_way()) continue;
    for (const Touched& t : branch.touched) {
      const std::uint16_t b = meta::bucket_of(t.hash);
      if ((t.removed || t.change != Touched::kNone) && b >= from && b < to) return true;
    }
  }
  return false;
}

}  // namespace ndb::txn
