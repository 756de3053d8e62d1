#include "node/read_lease.h"

#include <algorithm>

#include "base/probe.h"

namespace ndb::node {

// A new leader relies on this: a node whose heartbeat shows that leader's first entry takes nothing from earlier ones.
void ReadLease::on_leader_answer(std::uint64_t leader_number, Time sent, Time lease) {
  if (leader_number < context_.catalog->leader_number) return;
  by_leader_ = std::max(by_leader_, sent + wire::read_lease_of(lease));
}

void ReadLease::ask_peers(Time serve_until) const {
  constexpr Time kLeftWhenLate = wire::kReadLease - (3 * limits::kBeat / 2);  // one heartbeat is without an answer
  if (by_leader_ - context_.now > kLeftWhenLate) return;
  if (serve_until <= std::max(by_leader_, context_.now)) return;  // a longer read lease would be of no use
  if (!is_needed() || !can_rely_on_peers()) return;
  const wire::ReadLeaseRequest request{.sent = context_.now, .incarnation = context_.incarnation};
  for (const meta::Node* peer : peers()) {
    if (const env::LinkId link = context_.plane.peers().link_of(peer->id))
      wire::write_record(context_.out->link(link), request);
  }
}

void ReadLease::on_request(NodeId from, Bytes body) const {
  const auto request = wire::read_record<wire::ReadLeaseRequest>(body);
  const env::LinkId link = context_.plane.peers().link_of(from);
  if (!request || link == 0 || !context_.admitted()) return;
  const Time until = context_.now + wire::with_drift(wire::kReadLease);
  if (!context_.plane.member().defer_verdict(from, request->incarnation, until)) return;
  NDB_PROBE("node.read_lease_from_peer");
  wire::write_record(context_.out->link(link),
                     wire::ReadLeaseGrant{.sent = request->sent, .incarnation = context_.incarnation});
}

void ReadLease::on_grant(NodeId from, Bytes body) {
  const auto grant = wire::read_record<wire::ReadLeaseGrant>(body);
  if (!grant || from == 0 || grant->sent > context_.now) return;
  by_peers_[from] = {.incarnation = grant->incarnation, .until = grant->sent + wire::kReadLease};
}

Time ReadLease::end() const {
  if (!is_needed()) return kNever;
  if (!can_rely_on_peers()) return by_leader_;
  Time by_all = kNever;
  for (const meta::Node* peer : peers()) by_all = std::min(by_all, granted_by(*peer));
  return std::max(by_leader_, by_all);
}

// The cluster goes on without a group that holds only copies, so writes need none of its members.
bool ReadLease::can_rely_on_peers() const {
  if (!context_.in_sync()) return false;
  const GroupId group = context_.self()->group;
  return context_.catalog->group(group) != nullptr && holds_rows_that_count(*context_.catalog, group);
}

// A joining member may be in sync already. One that is down cannot be filled before this node knows of its return.
std::vector<const meta::Node*> ReadLease::peers() const {
  std::vector<const meta::Node*> found;
  for (const NodeId id : context_.catalog->group(context_.self()->group)->members) {
    const meta::Node* member = context_.catalog->node(id);
    if (id == context_.options.node || member == nullptr) continue;
    if (member->state != meta::NodeState::down) found.push_back(member);
  }
  return found;
}

// A peer forgets its promise when it restarts.
Time ReadLease::granted_by(const meta::Node& peer) const {
  const auto grant = by_peers_.find(peer.id);
  if (grant == by_peers_.end() || grant->second.incarnation != peer.incarnation) return 0;
  return grant->second.until;
}

}  // namespace ndb::node
