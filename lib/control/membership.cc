#include "control/membership.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <tuple>

#include "env/limits.h"

namespace ndb::control {

namespace {

using Kind = MembershipStep::Kind;

bool can_vote(const WantedMember& w) { return w.alive && w.wants_vote; }

// The votes of one zone in the largest set of voters of which each zone has less than half. Without such a set, all.
std::size_t share_of_a_zone(const std::vector<WantedMember>& wanted) {
  std::map<NodeId, std::size_t> candidates;
  for (const WantedMember& w : wanted) candidates[w.zone] += can_vote(w) ? 1 : 0;
  for (std::size_t share = (limits::kVotersMax - 1) / 2; share > 0; share--) {
    std::size_t votes = 0;
    for (const auto& [zone, count] : candidates) votes += zone == 0 ? count : std::min(count, share);
    if (votes > 2 * share) return share;
  }
  return SIZE_MAX;
}

struct Situation {
  const std::vector<log::MemberInfo>& members;
  const std::vector<WantedMember>& wanted;
  std::uint64_t leader;
  std::size_t zone_share = share_of_a_zone(wanted);

  const WantedMember* wish(std::uint64_t id) const {
    for (const WantedMember& w : wanted) {
      if (w.raft_id == id) return &w;
    }
    return nullptr;
  }
  bool alive(std::uint64_t id) const {
    const WantedMember* w = wish(id);
    return id == leader || (w != nullptr && w->alive);
  }
  bool management(std::uint64_t id) const {
    const WantedMember* w = wish(id);
    return w != nullptr && w->management;
  }
  const log::MemberInfo* member(std::uint64_t id) const {
    for (const log::MemberInfo& m : members) {
      if (m.raft_id == id) return &m;
    }
    return nullptr;
  }
  std::size_t voters() const {
    return static_cast<std::size_t>(std::count_if(members.begin(), members.end(),
                                                  [](const log::MemberInfo& m) { return m.role == log::Role::voter; }));
  }
  // The votes at this member's place. A data node outside all node groups comes last: nothing tells where it stands.
  std::size_t votes_beside(const WantedMember& w) const {
    if (!w.place) return w.management ? 0 : limits::kVotersMax + 1;
    return static_cast<std::size_t>(std::ranges::count_if(members, [&](const log::MemberInfo& m) {
      return m.role == log::Role::voter && wish(m.raft_id) != nullptr && wish(m.raft_id)->place == w.place;
    }));
  }
  // Without this member, its zone has its share. Only other management servers keep a management server out.
  bool is_surplus(const WantedMember& w) const {
    if (w.zone == 0) return false;
    const auto rivals = std::ranges::count_if(members, [&](const log::MemberInfo& m) {
      const WantedMember* other = m.role == log::Role::voter && m.raft_id != w.raft_id ? wish(m.raft_id) : nullptr;
      return other != nullptr && other->zone == w.zone && can_vote(*other) && (other->management || !w.management);
    });
    return static_cast<std::size_t>(rivals) >= zone_share;
  }
  auto rank(const WantedMember& w) const { return std::tuple(!w.management, votes_beside(w), w.raft_id); }
  bool all_voters_answer() const {
    return std::ranges::all_of(members, [&](const log::MemberInfo& m) {
      const WantedMember* w = wish(m.raft_id);
      return m.role != log::Role::voter || (w != nullptr && w->alive && !w->missed);
    });
  }
  // Dead, or a data node that is out of the cluster although its process runs.
  bool idle(std::uint64_t id) const {
    const WantedMember* w = wish(id);
    return !alive(id) || (id != leader && w != nullptr && !w->wants_vote && !w->management);
  }
  // Whether demoting idle voters helps. Without a single one of an odd number, the rest would need as many votes as
  // before.
  bool fewer_would_help() const {
    const auto idle_voters = std::count_if(members.begin(), members.end(), [&](const log::MemberInfo& m) {
      return m.role == log::Role::voter && idle(m.raft_id);
    });
    return voters() % 2 == 0 || idle_voters > 1 || others_move();
  }
  // A live member waits for a vote, or a management server wants to give up its own, for which dead voters must be
  // demoted first.
  bool others_move() const {
    return std::any_of(wanted.begin(), wanted.end(), [&](const WantedMember& w) {
      const log::MemberInfo* m = member(w.raft_id);
      if (!w.alive || m == nullptr) return false;
      return w.wants_vote ? m->role == log::Role::standby && !is_surplus(w)
                          : m->role == log::Role::voter && w.management;
    });
  }
  // Two voters need each other, so a data node gets the second vote only when another process is ready for the third.
  bool waits_for_a_third(const WantedMember& second) const {
    if (voters() != 1 || second.management) return false;
    return std::none_of(wanted.begin(), wanted.end(), [&](const WantedMember& w) {
      const log::MemberInfo* m = member(w.raft_id);
      return w.raft_id != second.raft_id && w.alive && !w.missed && w.wants_vote && m != nullptr &&
             m->role == log::Role::standby;
    });
  }
  // Would a majority of the voters be alive without this one?
  bool can_spare(std::uint64_t id) const {
    std::size_t all = 0, living = 0;
    for (const log::MemberInfo& m : members) {
      if (m.role != log::Role::voter || m.raft_id == id) continue;
      ++all;
      const WantedMember* w = wish(m.raft_id);
      living += alive(m.raft_id) && (w == nullptr || !w->missed) ? 1 : 0;
    }
    return living > all / 2;
  }
};

// Demotes voters: first those that are not wanted any more (they may be gone for good), then dead ones.
MembershipStep voter_leaves(const Situation& v) {
  for (const log::MemberInfo& m : v.members) {
    if (m.role == log::Role::voter && m.raft_id != v.leader && v.wish(m.raft_id) == nullptr)
      return {Kind::assign, m.raft_id, log::Role::spare};
  }
  const bool helps = v.fewer_would_help();
  for (const log::MemberInfo& m : v.members) {
    if (m.role != log::Role::voter || v.alive(m.raft_id)) continue;
    if (helps && v.can_spare(m.raft_id)) return {Kind::assign, m.raft_id, log::Role::spare};
  }
  for (const log::MemberInfo& m : v.members) {
    if (m.role != log::Role::voter || m.raft_id == v.leader || !v.can_spare(m.raft_id)) continue;
    if (v.wish(m.raft_id)->wants_vote) continue;
    if (helps || v.management(m.raft_id) || v.wish(m.raft_id)->retires)
      return {Kind::assign, m.raft_id, log::Role::standby};
  }
  if (v.voters() != 2 || !v.management(v.leader) || v.others_move()) return {};
  if (std::ranges::none_of(v.wanted, &WantedMember::retires)) return {};
  for (const log::MemberInfo& m : v.members) {
    if (m.role == log::Role::voter && !v.management(m.raft_id)) return {Kind::assign, m.raft_id, log::Role::standby};
  }
  return {};
}

MembershipStep newcomer(const Situation& v) {
  for (const WantedMember& w : v.wanted) {
    if (!w.alive || w.raft_id == 0) continue;
    const log::MemberInfo* m = v.member(w.raft_id);
    if (m == nullptr) return {Kind::add, w.raft_id, log::Role::spare};
    if (m->role == log::Role::spare) return {Kind::assign, w.raft_id, log::Role::standby};
  }
  return {};
}

MembershipStep voter_joins(const Situation& v) {
  const WantedMember* best = nullptr;
  for (const WantedMember& w : v.wanted) {
    const log::MemberInfo* m = v.member(w.raft_id);
    if (!w.alive || w.missed || !w.wants_vote || m == nullptr || m->role != log::Role::standby) continue;
    if (v.is_surplus(w)) continue;
    if (best == nullptr || v.rank(w) < v.rank(*best)) best = &w;
  }
  if (best == nullptr || v.waits_for_a_third(*best)) return {};
  if (v.voters() < limits::kVotersMax) return {Kind::assign, best->raft_id, log::Role::voter};
  const WantedMember* last = nullptr;  // a data node makes room
  for (const log::MemberInfo& m : v.members) {
    if (m.role != log::Role::voter || m.raft_id == v.leader || v.management(m.raft_id)) continue;
    const WantedMember* w = v.wish(m.raft_id);  // voter_leaves() has demoted those without one
    if (v.can_spare(m.raft_id) && (last == nullptr || v.rank(*w) > v.rank(*last))) last = w;
  }
  if (last == nullptr) return {};
  const bool evens_out = v.votes_beside(*last) > v.votes_beside(*best) + 1 && v.all_voters_answer();
  if (!best->management && !evens_out) return {};
  return {Kind::assign, last->raft_id, log::Role::standby};
}

MembershipStep surplus_leaves(const Situation& v) {
  const WantedMember* last = nullptr;
  for (const log::MemberInfo& m : v.members) {
    const WantedMember* w = m.role == log::Role::voter && m.raft_id != v.leader ? v.wish(m.raft_id) : nullptr;
    if (w != nullptr && v.is_surplus(*w) && (last == nullptr || v.rank(*w) > v.rank(*last))) last = w;
  }
  if (last == nullptr || !v.all_voters_answer()) return {};
  return {Kind::assign, last->raft_id, log::Role::standby};
}

}  // namespace

MembershipStep next_membership_step(const std::vector<log::MemberInfo>& members,
                                    const std::vector<WantedMember>& wanted, std::uint64_t leader) {
  if (wanted.empty()) return {};
  Situation v{members, wanted, leader};
  if (MembershipStep s = voter_leaves(v); s.kind != Kind::none) return s;
  if (MembershipStep s = newcomer(v); s.kind != Kind::none) return s;
  if (MembershipStep s = voter_joins(v); s.kind != Kind::none) return s;
  if (MembershipStep s = surplus_leaves(v); s.kind != Kind::none) return s;
  for (const log::MemberInfo& m : members) {
    if (m.role != log::Role::voter && m.raft_id != leader && v.wish(m.raft_id) == nullptr) {
      return {Kind::remove, m.raft_id, m.role};
    }
  }
  return {};
}

}  // namespace ndb::control
