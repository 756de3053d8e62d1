// A large branch sends its changes ahead of its record, in pieces, so that no step of any replica copies them all
// (store/record.h). One branch of a fragment does so at a time: its *stager*. Until its record is in the stream, it may
// end like an idle branch; an empty piece then tells the replicas to drop the others.
#include "base/probe.h"
#include "txn/commit/participant.h"

namespace ndb::txn {

namespace {
constexpr std::size_t kPiecesAtLeast = 4;  // fewer are not worth it
constexpr std::size_t kWindowPieces = 16;  // in the stream: the next piece waits
constexpr Time kLookAgain = kMillisecond;
constexpr Time kPatience = 2 * kSecond;             // for its turn, and for each piece, while the disk is stalled
constexpr Time kCheckpointPatience = 60 * kSecond;  // otherwise, because the redo log may have to turn over
}  // namespace

// Where a redo log grants little, pieces are so small that no record takes more than half of that.
std::size_t Participant::piece_bytes(const Branch& branch) const {
  const std::size_t usual = context_.piece_bytes();
  if (branch.changes.size() <= limits::kPageBytes) return usual;
  const std::uint64_t fitting = space_.smallest_share(*branch.replica) / (2 * kPiecesAtLeast);
  return fitting == 0 ? usual : std::min<std::uint64_t>(usual, fitting);
}

bool Participant::needs_pieces(std::uint32_t id) const {
  const Branch& branch = branches_[id];
  return branch.changes.size() > kPiecesAtLeast * piece_bytes(branch) && branch.live > 0 &&
         branch.replica->stager != id;
}

Error Participant::admit_record(std::uint32_t id) const {
  const Branch& branch = branches_[id];
  const bool pieced = branch.replica->stager == id || needs_pieces(id);  // then it is admitted when its turn comes
  return pieced ? Error::ok : space_.admit(*branch.replica, branch.changes.size());
}

void Participant::begin_pieces(std::uint32_t id) {
  branches_[id].enter(BranchState::staging);
  branches_[id].since = context_.now;
  continue_pieces(id);
}

// Why the branch cannot append a piece now.
Error Participant::admit_piece(std::uint32_t id) {
  const Branch& branch = branches_[id];
  Replica& r = *branch.replica;
  if (r.stager == 0) {
    if (const Error e = space_.admit(r, 0); e != Error::ok) return e;
    r.stager = id;
    r.stager_bytes = branch.changes.size();
  }
  if (r.stager != id || r.buffer.size() > kWindowPieces * piece_bytes(branch)) return Error::stream_full;
  return space_.admit_piece(r, std::min(branch.changes.size(), piece_bytes(branch) + limits::kPageBytes));
}

void Participant::continue_pieces(std::uint32_t id) {
  Branch& branch = branches_[id];
  const Error e = admit_piece(id);
  if (e != Error::ok) {
    const bool passes = e == Error::redo_full || (e == Error::stream_full && branch.replica->stager != 0);
    const Time patience = space_.stalled() ? kPatience : kCheckpointPatience;
    if (!passes || context_.now - branch.since > patience) return fail(id, e);
    context_.continue_at = std::min(context_.continue_at, context_.now + kLookAgain);
    return sliced_.push_back(id);
  }
  if (!context_.step_full() || context_.now - branch.since > limits::kStepMax) append_piece(id);
  if (branch.staged_upto < branch.changes.size()) {
    context_.continue_soon();
    return sliced_.push_back(id);
  }
  branch.enter(BranchState::idle);
  if (branch.direct) return append(id, RecordKind::write);
  if (branch.anchor.ref() != branch.replica->ref) return append(id, RecordKind::prepare);
  tell_coordinator(id, wire::Type::branch_prepared);  // it decides next
}

void Participant::append_piece(std::uint32_t id) {
  NDB_PROBE("txn.piece");
  Branch& branch = branches_[id];
  changes_.clear();
  changes_.u32(branch.staged_bytes);
  const std::size_t from = branch.staged_upto;
  Bytes rest = branch.changes.view().substr(from);
  const std::size_t enough = piece_bytes(branch);
  std::uint32_t count = 0;
  for (ChangeView c; branch.staged_upto - from < enough && next_change(rest, &c);) {
    const std::size_t at = std::exchange(branch.staged_upto, branch.changes.size() - rest.size());
    if (c.head.kind == ChangeKind::none) continue;
    changes_.raw(branch.changes.view().substr(at, branch.staged_upto - at));
    count++;
  }
  work::add_bytes(8 * (branch.staged_upto - from));  // it is copied to the stream and to the links, often to new pages
  branch.since = context_.now;
  if (count == 0) return;
  branch.staged_bytes += static_cast<std::uint32_t>(changes_.size() - sizeof branch.staged_bytes);
  replication_.append(*branch.replica, {.kind = RecordKind::piece, .txn = branch.txn, .changes = count},
                      changes_.view());
}

// The branch's record is committed, or the branch ends.
void Participant::end_pieces(std::uint32_t id) {
  Replica& r = *branches_[id].replica;
  if (r.stager != id) return;
  r.stager = 0;
  r.stager_bytes = 0;
  if (branches_[id].state != BranchState::logging && r.role == Role::primary) drop_pieces(r);
}

void Participant::drop_pieces(Replica& r) {
  NDB_PROBE("txn.pieces_dropped");
  changes_.clear();
  changes_.u32(0);
  replication_.append(r, {.kind = RecordKind::piece}, changes_.view());
}

}  // namespace ndb::txn
