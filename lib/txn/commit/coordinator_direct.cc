// What a coordinator learns of its client's direct requests (wire/direct.h).
#include "base/probe.h"
#include "txn/commit/coordinator.h"
#include "txn/commit/held_messages.h"

namespace ndb::txn {

// REQUIRES: neither a drain nor a table lock could stop a request.
bool Coordinator::admit_branch(const TxnId& t, env::LinkId link, const wire::DirectTarget& target) {
  NDB_CHECK(context_.held->is_calm());
  NDB_CHECK(std::ranges::all_of(context_.catalog->locks, [](const auto& entry) { return entry.second.is_named(); }));
  const std::uint32_t n = find(t);
  if (n == 0) return false;
  Coordination& c = coordinations_[n];
  if (c.link != link || c.state != CoordinationState::open || c.view != target.view) return false;
  if (c.branches_used == 0 || c.branches[0].ref != FragmentRef{target.anchor_table, target.anchor_fragment})
    return false;
  const FragmentRef ref{target.table, target.fragment};
  const NodeId node = context_.home(ref).node;
  if (node == 0 || !context_.can_reach(node) || c.branches_used >= UINT16_MAX) return false;
  RemoteBranch& b = c.branches[branch_for(c, ref)];
  b.admitted = b.branch == 0;  // otherwise a new branch there would hide the loss of the old one
  return b.admitted;
}

void Coordinator::on_report(const TxnId& t, env::LinkId link, Bytes work) {
  const std::uint32_t n = find(t);
  if (n == 0) return;
  Coordination& c = coordinations_[n];
  if (c.link != link || c.state != CoordinationState::open) return;
  c.since = context_.now;
  Reader in(work.substr(0, c.branches_used * sizeof(wire::DirectWork)));
  while (in.left() >= sizeof(wire::DirectWork)) {
    const auto done = in.get<wire::DirectWork>();
    c.requested += done.operations;
    c.writes += done.writes;
    for (RemoteBranch& b : std::span(c.branches).first(c.branches_used)) {
      if (b.ref != FragmentRef{done.table, done.fragment}) continue;
      if (b.branch == 0) b.branch = kUnnumberedBranch;
      b.locked = b.awaited = true;
      b.wrote = done.has_changes != 0;
      if (done.writes != 0) b.last_write = done.last_write;
    }
  }
}

void Coordinator::on_lost_request(const TxnId& t, env::LinkId link, Bytes body) {
  const std::uint32_t n = find(t);
  if (n == 0 || coordinations_[n].link != link || body.size() < sizeof(wire::LostRequest)) return;
  coordinations_[n].lost_request = load<wire::LostRequest>(body.data());
}

// In a planned stop, the repeat has waited at the drain's gate for the view without that node. That view has already
// ended the transactions with a branch there.
bool Coordinator::may_repeat_lost_request(Coordination& c) const {
  const wire::LostRequest lost = std::exchange(c.lost_request, {});
  if (context_.catalog->view <= lost.view || context_.in_sync(lost.node)) return false;
  NDB_PROBE("txn.lost_direct_request_repeated");
  return true;
}

}  // namespace ndb::txn
