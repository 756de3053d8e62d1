#include "control/leader.h"

#include <algorithm>
#include <utility>

#include "base/probe.h"
#include "base/text.h"
#include "meta/layout.h"
#include "wire/read_lease.h"
#include "wire/trouble.h"

namespace ndb::control {

namespace {

bool returned_empty(const meta::Node& node, const Peers& peers) {
  const env::LinkId link = peers.link_of(node.id);
  return link != 0 && peers.raft_of(link) != node.raft_id;
}

}  // namespace

void Leader::begin(Time now, const meta::Catalog& catalog) {
  since_ = now;
  first_version_ = catalog.version;
  earlier_reads_end_ = now + 2 * limits::kMetaElection + wire::with_drift(wire::read_lease_of(catalog.longest_lease()));
  watched_.clear();
  forget_suspicions();
}

void Leader::forget_suspicions() {
  cut_off_.clear();
  cut_since_ = kNever;
  start_asked_ = kNever;
  start_request_ = {};
}

std::uint64_t Leader::heard(Time now, wire::Heartbeat h, const Member& member) {
  std::uint64_t lease = 0;
  const auto catalog = member.catalog();
  const meta::Node* node = catalog->node(h.node);
  if (leading() && member.leading() && node != nullptr && node->state != meta::NodeState::down &&
      node->incarnation == h.incarnation && confirmed(now, member)) {
    Watch& w = watched_[h.node];
    if (w.incarnation != h.incarnation) {
      w = Watch{};
      w.incarnation = h.incarnation;
    }
    if (wire::tells_of_hung_disk(h.doing)) w.disk_late_at = now;
    const bool is_relieved = !wire::lacks_room(h.doing) || has_peer_with_room(*catalog, *node);
    w.disk_lost = wire::asks_to_leave(h.doing) && is_relieved && can_do_without(now, *catalog, *node);
    // No lease after a verdict: other members may have applied it already.
    if (w.verdict.none() && !w.disk_lost && !cut_off_.contains(h.node)) {
      w.heard = true;
      w.heard_at = now;
      refused_.erase(h.node);
      const Time given = lease_to_give(*catalog);
      w.lease_end = std::max(w.lease_end, now + given + given / 10);
      w.read_lease_end = std::max(w.read_lease_end, now + wire::with_drift(wire::read_lease_of(given)));
      w.knows_leader = h.version >= first_version_;
      lease = static_cast<std::uint64_t>(given);
    }
  }
  Report& report = reports_[h.node];
  report.received = now;
  report.last = std::move(h);
  return lease;
}

void Leader::on_heartbeat(Time now, env::LinkId link, Bytes body, const Member& member, const Peers& peers,
                          env::Outbox& out) {
  Reader r(body);
  wire::Heartbeat h;
  if (!decode(r, &h) || !r.done() || h.node != peers.node_of(link)) return;
  wire::HeartbeatOk ok;
  ok.sent = h.sent;
  ok.leader_number = member.catalog()->leader_number;
  ok.lease_ns = heard(now, std::move(h), member);
  if (!member.leading()) return;
  ok.waiting = waiting_.text;
  ok.left_s = waiting_.left_s(now);
  ok.in_vain = waiting_.in_vain;
  ok.target = target_;
  Writer& w = out.link(link);
  std::size_t at = wire::begin_message(w, wire::Type::heartbeat_ok, kControl, kControl);
  wire::encode(w, ok);
  wire::end_message(w, at);
}

void Leader::on_change(Time now, const Peers::Change& change) {
  if (change.raft_id != 0 && change.node != 0) holders_[change.raft_id] = change.node;
  if (change.peer == wire::PeerKind::mgm && change.raft_id != 0) {
    if (change.kind == Peers::Change::Kind::up) {
      // A server that returns without its files has a new raft id. The old one must not keep its vote next to it.
      std::erase_if(lost_, [&](const auto& lost) { return holders_[lost.first] == change.node; });
      leaving_.erase(change.raft_id);
    }
    if (change.kind == Peers::Change::Kind::down) lost_[change.raft_id] = now;
  }
  if (change.peer != wire::PeerKind::data || change.node == 0) return;
  if (change.kind == Peers::Change::Kind::up) {
    // The link of a new process does not save its predecessor.
    const auto refused = refused_.find(change.node);
    if (refused != refused_.end() && refused->second == change.incarnation) refused_.erase(refused);
  } else if (change.kind == Peers::Change::Kind::port_refused) {
    refused_[change.node] = change.incarnation;
  }
}

void Leader::step(Time now, Member& member, const Peers& peers, env::Outbox& out) {
  const bool away = was_away(now);
  if (stepped_ != 0 && now - stepped_ > limits::kMetaElection) woke_ = now;
  const Time stepped_before = std::exchange(stepped_, now);
  target_.reset();
  if (!member.leading()) {
    since_ = kNever;
    return;
  }
  const std::uint64_t number = member.catalog()->leader_number;
  if (since_ == kNever || number != number_) {
    begin(now, *member.catalog());
    restart_since_ = kNever;
    number_ = number;
    unconfirmed_ = 0;
    cap_ = kNever;  // proposals of an earlier leader are before this term in the log, or refused
    lease_request_ = {};
    out.log(env::Severity::info, fmt::format("leading the metadata log, leader number {}", number));
    if (woke_ != 0 && now - woke_ < limits::kMetaElection) confirm(now, member);  // its election may be an old one
  } else if (away) {
    NDB_PROBE("meta.leader_was_away");
    confirm(now, member);
  }
  if (!confirmed(now, member)) discount_silence(now, now - std::max(stepped_before, since_));
  if (!out.hold_input) reading_at_ = out.round_began != 0 ? out.round_began : now;
  if (now - reading_at_ > limits::kLease / 4) deaf_at_ = now;
  waiting_ = {};
  watch_nodes(now, member, peers, out);
  member.let_place(now, !holds_placements_ && all_heard(now, *member.catalog()));
  agree_on_lease(now, member, out);
  start_cluster(now, member, out);
  restart_cluster(now, member, out);
  want_members(now, member, peers);
}

// After a pause of this process, heartbeats may be waiting unread, so silence proves nothing, and another member may
// lead by now. Leases are given again when an entry without effect has been committed.
void Leader::confirm(Time now, Member& member) {
  forget_suspicions();
  unconfirmed_ = member.log().last_index();
  meta::Command nothing;
  nothing.body = meta::EpochDurable{member.catalog()->durable_epoch, 0};
  member.propose(now, std::move(nothing));
}

// Heartbeats do not count yet, so silence does not either. The silence before the pause stays, because no other leader
// has given a lease if this one is confirmed under its old number.
void Leader::discount_silence(Time now, Time deaf) {
  deaf_at_ = now;
  since_ += deaf;
  for (auto& [id, w] : watched_) {
    w.seen += deaf;
    w.heard_at += deaf;
    w.lease_end += deaf;
  }
}

namespace {
bool is_voter(const std::vector<log::MemberInfo>& members, std::uint64_t raft_id) {
  const auto member = std::ranges::find(members, raft_id, &log::MemberInfo::raft_id);
  return member != members.end() && member->role == log::Role::voter;
}
}  // namespace

void Leader::want_members(Time now, Member& member, const Peers& peers) {
  if (keep_votes_) {
    if (!member.wanted_members().empty()) member.want_members({});
    return;
  }
  std::map<std::uint64_t, WantedMember> wanted;
  const auto catalog = member.catalog();
  const meta::Node* self = catalog->node(peers.self().node);
  wanted[member.raft_id()] = {member.raft_id(), true, true, peers.self().kind == wire::PeerKind::mgm,
                              self != nullptr && self->type == meta::NodeType::data &&
                                  (self->state != meta::NodeState::in_sync || self->removed)};
  for (const env::LinkId link : peers.links(wire::PeerKind::mgm)) {
    const std::uint64_t raft = peers.raft_of(link);
    // One that leaves stays a standby, and so learns that its vote is gone.
    if (raft != 0)
      wanted[raft] = {.raft_id = raft, .wants_vote = !leaving_.contains(raft), .alive = true, .management = true};
  }
  for (const auto& [raft, when] : lost_) {
    if (now - when < kMemberGrace && leaving_.count(raft) == 0)
      wanted.try_emplace(
          raft, WantedMember{.raft_id = raft, .wants_vote = true, .alive = true, .management = true, .missed = true});
  }
  const std::vector<log::MemberInfo> members = member.log().members();
  std::map<NodeId, std::uint64_t> present;  // node -> the raft id that it has now
  for (const auto& [id, node] : catalog->nodes) {
    if (node.type == meta::NodeType::api || node.disabled) continue;
    const env::LinkId link = peers.link_of(id);
    if (node.type == meta::NodeType::data && node.raft_id != 0) {
      const bool up = node.state != meta::NodeState::down;
      const bool votes = is_voter(members, node.raft_id);
      // The node may have returned without files, under another raft id: then this id is gone for good.
      const bool linked = peers.link_of_raft(node.raft_id) != 0;
      // After a shutdown all nodes are down. Demoting those that are about to join would leave two voters.
      const bool returns = linked && !up && votes && now - since_ < kMemberGrace;
      const bool alive =
          linked ? up || returns || !votes || speaks(now, id) : up && link == 0 && heard_lately(now, node);
      // A joining node gets no vote, but keeps one that it has: a restart of all nodes from their disks may need it.
      const bool joining = returns || node.state == meta::NodeState::joining;
      const bool wants_vote = (up || returns) && !node.removed && (!joining || votes);
      const WantedMember wish{node.raft_id, wants_vote, alive, false, joining || node.removed};
      WantedMember& w = wanted.try_emplace(node.raft_id, wish).first->second;
      w.retires = node.removed;
      w.missed = w.missed || returns;
      if (const meta::Group* group = catalog->group(node.group))
        w.place = std::ranges::find(group->members, id) - group->members.begin();
      present[id] = node.raft_id;
      holders_[node.raft_id] = id;
    }
    if (link == 0 || peers.raft_of(link) == 0) continue;
    const std::uint64_t raft = peers.raft_of(link);  // a process that is not let in yet receives the log, too
    wanted.try_emplace(raft,
                       WantedMember{raft, node.type == meta::NodeType::mgm, true, node.type == meta::NodeType::mgm});
    if (node.type == meta::NodeType::mgm) present[id] = raft;
  }
  for (const log::MemberInfo& m : members) {
    auto holder = holders_.find(m.raft_id);
    if (holder != holders_.end()) {
      auto now_has = present.find(holder->second);
      const bool replaced = now_has != present.end() && now_has->second != m.raft_id;
      if (replaced || catalog->node(holder->second) == nullptr) continue;  // to be removed
    }
    wanted.try_emplace(m.raft_id, WantedMember{m.raft_id, true, false, true});
  }
  std::vector<WantedMember> list;
  for (const auto& [raft, w] : wanted) list.push_back(w);
  holders_[member.raft_id()] = peers.self().node;
  add_zones(*catalog, &list);
  if (list != member.wanted_members()) member.want_members(std::move(list));
}

void Leader::add_zones(const meta::Catalog& catalog, std::vector<WantedMember>* wanted) {
  if (std::exchange(zones_generation_, catalog.generation) != catalog.generation)
    zones_ = meta::Layout::of(catalog).zones_of_votes();
  for (WantedMember& w : *wanted) {
    const auto holder = holders_.find(w.raft_id);
    if (holder != holders_.end() && zones_.contains(holder->second)) w.zone = zones_.at(holder->second);
  }
}

void Leader::watch_nodes(Time now, Member& member, const Peers& peers, env::Outbox& out) {
  const auto catalog = member.catalog();
  longest_ = catalog->longest_lease();
  watch_cuts(now, *catalog);
  for (const auto& [id, node] : catalog->nodes) {
    if (node.type != meta::NodeType::data || node.state == meta::NodeState::down) {
      watched_.erase(id);
      continue;
    }
    auto [i, fresh] = watched_.try_emplace(id);
    Watch& w = i->second;
    if (fresh || w.incarnation != node.incarnation) {
      w = Watch{};
      w.incarnation = node.incarnation;
      w.seen = now;
    }
    if (!w.verdict.none() && !member.proposing(w.verdict)) w.verdict = {};  // refused, or its outcome is unknown
    if (!w.verdict.none()) continue;
    if (refuses(node)) {
      if (const Time until = may_read_until(member, node, w); now < until) {
        out.wake_at(until);
      } else {
        declare(now, member, node, "its port refuses connections", true, out);
      }
      continue;
    }
    Time until = silent_from(w);
    if (now >= until && node.state == meta::NodeState::joining && !w.disk_lost && peers.link_of(id) != 0 &&
        !awaited(*catalog, id)) {
      NDB_PROBE("meta.patient_with_a_joining_node");
      until = std::max(w.heard_at, w.seen) + limits::kJoiningPatience;
    }
    if (node.state == meta::NodeState::in_sync && peers.link_of(id) != 0 && !peer_waits(now, *catalog, node))
      w.alone_at = now;
    until = std::max(until, std::min(until + limits::kStarvedPatience, w.alone_at + limits::kLease / 2));
    if (now < until) {
      out.wake_at(until);
    } else if (!last_in_sync(*catalog, node)) {
      if (w.disk_lost) NDB_PROBE("control.disk_lost");
      const char* reason = w.disk_lost             ? wire::disk_fault_in(report(id)->last.doing)
                           : cut_off_.contains(id) ? "it is cut off from other data nodes"
                                                   : "no heartbeat within its lease";
      declare(now, member, node, reason, false, out);
    } else if (replaceable(now, *catalog, node, returned_empty(node, peers) ? kNever : until, out)) {
      declare(now, member, node, "it stays silent, and another member has restored its rows", true, out);
    }
  }
}

// When this node will have been silent for too long, if it sends nothing more.
Time Leader::silent_from(const Watch& w) const {
  const Time silence = 2 * limits::kMetaElection + longest_ + longest_ / 10;
  return std::max({w.heard ? w.lease_end : w.seen + silence, since_ + silence, deaf_at_ + limits::kLease});
}

// Whether another member of its group runs, and could take over. Members that share a machine are starved together.
bool Leader::peer_waits(Time now, const meta::Catalog& catalog, const meta::Node& node) const {
  const meta::Group* group = catalog.group(node.group);
  return group != nullptr && std::ranges::any_of(group->members, [&](NodeId id) {
           const Report* r = report(id);
           return id != node.id && catalog.node(id)->state == meta::NodeState::in_sync && r != nullptr &&
                  now < r->received + longest_ / 4 * 3;
         });
}

// Whether writers at a node in sync wait for acknowledgements of this joining node.
bool Leader::awaited(const meta::Catalog& catalog, NodeId joining) const {
  return std::any_of(reports_.begin(), reports_.end(), [&](const auto& r) {
    const meta::Node* n = catalog.node(r.first);
    const wire::Heartbeat& h = r.second.last;
    return n != nullptr && n->state == meta::NodeState::in_sync && n->incarnation == h.incarnation &&
           std::find(h.awaited.begin(), h.awaited.end(), joining) != h.awaited.end();
  });
}

// What the nodes in sync report. None, unless some node misses one of them: this runs in every step.
std::vector<Hearing> Leader::hearings(Time now, const meta::Catalog& catalog) const {
  const auto in_sync = [&](NodeId id) {
    return catalog.node(id) && catalog.node(id)->state == meta::NodeState::in_sync;
  };
  if (std::ranges::none_of(reports_,
                           [&](const auto& r) { return std::ranges::any_of(r.second.last.awaited, in_sync); }))
    return {};
  std::vector<Hearing> all;
  for (const auto& [id, n] : catalog.nodes) {
    const meta::Group* group = in_sync(id) ? catalog.group(n.group) : nullptr;
    if (group == nullptr || !speaks(now, id)) continue;
    const wire::Heartbeat& h = report(id)->last;
    if (h.incarnation == n.incarnation && h.version >= group->view) all.push_back({id, n.group, h.awaited});
  }
  return all;
}

void Leader::watch_cuts(Time now, const meta::Catalog& catalog) {
  const std::vector<Hearing> all = hearings(now, catalog);
  cut_off_ = nodes_to_give_up(all);
  // The nodes notice a cut at different times, and a choice from the first reports could keep both of its sides.
  cut_since_ = cut_off_.empty() ? kNever : std::min(cut_since_, now);
  if (!cut_off_.empty() && now - cut_since_ < limits::kPeerAlive + limits::kLease) cut_off_.clear();
  // A primary names a joining node when its writers wait for it. The joining node names a primary that it cannot hear.
  for (const Hearing& primary : all) {
    for (const NodeId id : primary.awaited) {
      const wire::Heartbeat* joining = catalog.node(id) != nullptr ? joining_report(*catalog.node(id)) : nullptr;
      if (joining != nullptr && std::ranges::count(joining->awaited, primary.node) != 0) cut_off_.insert(id);
    }
  }
}

bool Leader::refuses(const meta::Node& node) const {
  const auto refused = refused_.find(node.id);
  return refused != refused_.end() && refused->second == node.incarnation;
}

bool Leader::heard_lately(Time now, const meta::Node& node) const {
  if (refuses(node)) return false;
  auto w = watched_.find(node.id);
  return w != watched_.end() && w->second.incarnation == node.incarnation && w->second.heard &&
         now < silent_from(w->second);
}

// A link does not prove that a voter that was declared dead is alive: its machine may have lost power. (A node without
// a vote may not know yet which member leads.)
bool Leader::speaks(Time now, NodeId id) const {
  const Report* r = report(id);
  return r != nullptr && now < r->received + longest_ + longest_ / 10;
}

// A node whose lease has run out may be dead, and is soon declared so, unless it is the last member of its group.
bool Leader::all_heard(Time now, const meta::Catalog& catalog) const {
  return std::all_of(catalog.nodes.begin(), catalog.nodes.end(), [&](const auto& n) {
    if (n.second.type != meta::NodeType::data || n.second.state != meta::NodeState::in_sync) return true;
    if (refuses(n.second)) return false;
    auto w = watched_.find(n.first);
    const bool heard = w != watched_.end() && w->second.heard && w->second.incarnation == n.second.incarnation;
    return heard && (heard_lately(now, n.second) || last_in_sync(catalog, n.second));
  });
}

bool Leader::serves(Time now, const meta::Catalog& catalog, const meta::Group& group) const {
  return std::any_of(group.members.begin(), group.members.end(), [&](NodeId id) {
    const meta::Node* n = catalog.node(id);
    return n != nullptr && n->state == meta::NodeState::in_sync && heard_lately(now, *n);
  });
}

bool Leader::all_rows_served(Time now, const meta::Catalog& catalog) const {
  NDB_CHECK(leading());
  return std::all_of(catalog.groups.begin(), catalog.groups.end(), [&](const auto& g) {
    return !holds_rows_that_count(catalog, g.first) || serves(now, catalog, g.second);
  });
}

bool Leader::all_groups_serve(Time now, const meta::Catalog& catalog) const {
  NDB_CHECK(leading());
  return std::all_of(catalog.groups.begin(), catalog.groups.end(),
                     [&](const auto& g) { return catalog.primary(g.first, 0) == 0 || serves(now, catalog, g.second); });
}

// Whether this may be the only node that has its group's rows. Of several silent members the others may have been dead
// for long, so the one that was heard last is waited for.
bool Leader::last_in_sync(const meta::Catalog& catalog, const meta::Node& node) const {
  if (node.state != meta::NodeState::in_sync || node.group == kNoGroup) return false;
  const meta::Group* group = catalog.group(node.group);
  if (group == nullptr || !holds_rows_that_count(catalog, node.group)) return false;
  auto last_sign = [&](const meta::Node& of) {
    if (const auto w = watched_.find(of.id); w != watched_.end() && w->second.disk_lost)
      return std::pair{w->second.heard_at, of.id};  // its later heartbeats do not count
    const Report* r = report(of.id);
    return std::pair{r != nullptr && r->last.incarnation == of.incarnation ? r->received : 0, of.id};
  };
  return std::none_of(group->members.begin(), group->members.end(), [&](NodeId id) {
    const meta::Node* other = catalog.node(id);
    auto w = watched_.find(id);
    const bool condemned = w != watched_.end() && !w->second.verdict.none();
    return other != nullptr && other->state == meta::NodeState::in_sync && !condemned && !refuses(*other) &&
           last_sign(*other) > last_sign(node);
  });
}

// Whether a node whose disk has timed out may be given up. Disks that hang together usually return together, so that of
// its peer must have answered for a while. If the cluster has to restart from its disks, the node is only in the way.
bool Leader::can_do_without(Time now, const meta::Catalog& catalog, const meta::Node& node) const {
  constexpr Time kRecovered = kSecond;
  if (node.state != meta::NodeState::in_sync || !holds_rows_that_count(catalog, node.group)) return true;
  return has_lost_group(catalog) || std::ranges::any_of(catalog.group(node.group)->members, [&](NodeId id) {
           const meta::Node& peer = *catalog.node(id);
           if (id == node.id || peer.state != meta::NodeState::in_sync || !heard_lately(now, peer)) return false;
           const Watch& w = watched_.at(id);
           return now < w.lease_end && w.verdict.none() && !cut_off_.contains(id) && now - w.disk_late_at > kRecovered;
         });
}

// Without one, the loss of a node with a full disk would help no writer.
bool Leader::has_peer_with_room(const meta::Catalog& catalog, const meta::Node& node) const {
  const meta::Group* group = catalog.group(node.group);
  return group != nullptr && std::ranges::any_of(group->members, [&](NodeId id) {
           if (id == node.id || catalog.node(id)->state != meta::NodeState::in_sync) return false;
           return report(id) != nullptr && !report(id)->last.doing.starts_with(wire::kDiskIsFull);
         });
}

void Leader::declare(Time now, Member& member, const meta::Node& node, const char* reason, bool forced,
                     env::Outbox& out) {
  NDB_CHECK(node.state != meta::NodeState::down);
  NDB_CHECK(watched_.at(node.id).verdict.none());
  out.log(env::Severity::warning, fmt::format("declaring node {} dead: {}", node.id, reason));
  meta::Command c;
  // The leader number voids the verdict if another leader takes over first: that leader has heard the node.
  meta::NodeDown verdict{node.id, node.incarnation, reason, forced, number_};
  verdict.failed_s = (now + out.unix_offset) / kSecond;
  c.body = std::move(verdict);
  watched_[node.id].verdict = member.propose(now, std::move(c));
}

bool Leader::barrier_reached(const meta::Catalog& catalog, View v, bool transactions) const {
  if (!leading()) return false;
  for (const auto& [id, node] : catalog.nodes) {
    if (node.type != meta::NodeType::data || node.state != meta::NodeState::in_sync) continue;
    auto w = watched_.find(id);
    auto r = reports_.find(id);
    if (w == watched_.end() || !w->second.heard || w->second.incarnation != node.incarnation) return false;
    if (r == reports_.end() || r->second.last.incarnation != node.incarnation) return false;
    if (r->second.last.version < v || (transactions && r->second.last.oldest_open < v)) return false;
  }
  return true;
}

View Leader::oldest_open(const meta::Catalog& catalog) const {
  View oldest = UINT64_MAX;
  for (const auto& [id, node] : catalog.nodes) {
    if (node.type != meta::NodeType::data || node.state == meta::NodeState::down) continue;
    auto r = reports_.find(id);
    if (r == reports_.end() || r->second.last.incarnation != node.incarnation) return 0;
    oldest = std::min({oldest, r->second.last.oldest_open, r->second.last.version});
  }
  return oldest == UINT64_MAX ? 0 : oldest;
}

const Leader::Report* Leader::report(NodeId node) const {
  auto i = reports_.find(node);
  return i == reports_.end() ? nullptr : &i->second;
}

}  // namespace ndb::control
