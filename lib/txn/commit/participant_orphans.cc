// An orphan is a branch whose transaction is lost, although it has met no conflict. It keeps its locks until the
// client's replay inherits it, or the client gives it up (wire/replay.h).
//
//   client                          participant
//     |<------------- lost_notice ---|  repeated, as long as the orphan exists
//     | replay, by a coordinator --->|  discards the changes, keeps the locks, and goes on under the new number
//     | or else lost_release ------->|  ends it
//
// No message of the former coordinator reaches an orphan or its heir, so that transaction can never commit.
#include "base/probe.h"
#include "txn/commit/held_messages.h"
#include "txn/commit/participant.h"

namespace ndb::txn {
namespace {

constexpr Time kOrphanNoticeEvery = 20 * kMillisecond;
constexpr Time kOrphanLastsAtMost = limits::kClientDeadline;
constexpr Time kPredecessorAskedEvery = 5 * kMillisecond;

}  // namespace

void Participant::list(std::uint32_t id) {
  const Branch& branch = branches_[id];
  open_in_.make(branch.txn).all.push_back(id);
  if (branch.origin != branch.txn.number) open_in_.make({branch.txn.session, branch.origin}).all.push_back(id);
}

void Participant::unlist(std::uint32_t id) {
  const Branch& branch = branches_[id];
  const auto unlist_from = [&](const TxnId& t) {
    Branches* open = open_in_.find(t);
    if (open == nullptr) return;
    std::erase(open->all, id);
    if (open->all.empty()) open_in_.erase(t);
  };
  unlist_from(branch.txn);
  if (branch.origin != branch.txn.number) unlist_from({branch.txn.session, branch.origin});
  if (branch.state == BranchState::orphaned) orphans_.erase(id);
}

// In a planned stop, a client may hear of the new view and close its link before this node has heard of it.
bool Participant::is_claimed(const Branch& branch) const {
  if (clients_.is_claimant(branch.txn.session)) return true;
  if (context_.held->is_calm()) return false;
  return branch.state != BranchState::orphaned || context_.now - branch.since < wire::kReplayPrecedence;
}

void Participant::abandon(std::uint32_t id, Slice slice) {
  Branch& branch = branches_[id];
  const bool is_in_stream = branch.state == BranchState::logging || branch.state == BranchState::finishing;
  if (!branch.is_replayable || is_in_stream || branch.replica->role != Role::primary || !is_claimed(branch))
    return end(id, slice);
  if (branch.state == BranchState::orphaned) return;
  NDB_PROBE("txn.branch_is_orphaned");
  end_pieces(id);
  Prepared* q = branch.state == BranchState::prepared ? branch.replica->prepared.find(branch.txn) : nullptr;
  if (q != nullptr) q->branch = 0;
  locks_.leave(id);
  ranges_.give_up(id);
  branch.enter(BranchState::orphaned);
  branch.confirmed = branch.unheard = branch.abort_wanted = false;
  branch.since = context_.now;
  orphans_.insert(id);
  announce_orphan(branch);
}

void Participant::announce_orphan(Branch& branch) {
  branch.asked = context_.now;
  clients_.tell_claimant(branch.txn.session, {branch.txn.number, branch.origin, Error::node_failure});
}

// The branch that any number of this transaction has in the fragment; 0 = none.
[[gnu::noinline]] std::uint32_t Participant::relative_in(const TxnId& origin, FragmentRef ref) const {
  const Branches* open = open_in_.find(origin);
  if (open == nullptr) return 0;
  const auto found = std::ranges::find_if(open->all, [&](std::uint32_t id) {
    return branches_[id].replica->ref == ref && branches_[id].origin == origin.number;
  });
  return found == open->all.end() ? 0 : *found;
}

// Only its anchor may say that a prepared branch is aborted, so this hastens the question.
bool Participant::awaits_predecessor(const BranchExecute& h, const wire::Lineage& lineage) {
  const std::uint32_t id = relative_in({h.session, lineage.origin}, {h.table, h.fragment});
  if (id == 0 || branches_[id].txn.number >= h.number || !branches_[id].commit_under_way()) return false;
  Branch& branch = branches_[id];
  if (branch.state == BranchState::prepared && context_.now - branch.asked >= kPredecessorAskedEvery) {
    NDB_PROBE("txn.replay_awaits_prepared_branch");
    branch.asked = context_.now;
    ask_anchor(branch.txn, branch.anchor, branch.replica->ref, id);
  }
  return true;
}

// The replay may overtake the news that its predecessor is lost, so the branch need not be an orphan yet.
[[gnu::noinline]] void Participant::inherit(std::uint32_t id, const TxnId& heir) {
  NDB_PROBE("txn.branch_is_inherited");
  Branch& branch = branches_[id];
  end_pieces(id);
  locks_.leave(id);
  ranges_.give_up(id);
  unlist(id);
  operations_.discard_changes(id);
  branch.txn = heir;
  branch.enter(BranchState::idle);
  branch.confirmed = branch.unheard = branch.abort_wanted = false;
  branch.epoch = branch.relayed_in = 0;
  branch.asked = 0;
}

void Participant::tend_orphans() {
  Slice slice(context_);
  for (auto next = orphans_.begin(); next != orphans_.end();) {
    const std::uint32_t id = *next++;
    Branch& branch = branches_[id];
    if (!is_claimed(branch) || context_.now - branch.since > kOrphanLastsAtMost) {
      end(id, slice.share(1));
    } else if (context_.now - branch.asked >= kOrphanNoticeEvery) {
      announce_orphan(branch);
    }
  }
}

void Participant::on_release(env::LinkId link, Bytes body) {
  const Clients::Client* client = clients_.find(link);
  if (client == nullptr || body.size() < sizeof(wire::LostTransaction)) return;
  const TxnId txn{client->session, load<wire::LostTransaction>(body.data()).number};
  const Branches* open = open_in_.find(txn);
  if (open == nullptr) return;
  for (const std::uint32_t id : std::vector(open->all)) {
    if (branches_[id].txn == txn && branches_[id].state == BranchState::orphaned) end(id);
  }
}

View Participant::oldest_orphan() const {
  View oldest = UINT64_MAX;
  for (const std::uint32_t id : orphans_) oldest = std::min(oldest, branches_[id].view);
  return oldest;
}

}  // namespace ndb::txn
