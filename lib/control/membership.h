// Membership of the metadata log: the policy by which the leader adapts the log's members and their roles to the
// cluster. A function maps the wanted and the actual members to the next single step. The leader carries that step out,
// waits until it has ended, and asks again.
//
// Every wanted process receives the log (standby). Votes go to management servers first, and to limits::kVotersMax
// members at most. The rest is spread evenly over the places within node groups: if the first members of all groups
// share a rack or a zone, and the second ones another, neither gets more votes than it must. A data node becomes the
// second voter only when a third is available: with two voters neither may be lost, and a first start that lost its
// first data node with its files could not be repeated.
//
// While three or more zones have members that can vote, every zone gets fewer than half of the votes, even if that
// leaves members without one. A zone gives up its surplus only while all voters answer.
//
// A node that was removed from its group always gives up its vote. If that leaves a management server and one data
// node, the server votes alone, as it does in a cluster that began with one data node.
//
// A dead voter is demoted to spare where that keeps the quorum among live members: one of an even number of voters, one
// of several dead ones, or one that another member can replace. A single dead voter of an odd number keeps its vote.
// Without it the rest would need as many live voters as before, and after a power loss of all, any two of three could
// not continue (docs/decisions/0008). The same holds for a data node that is out of the cluster while its process runs.
// A demoted member that is alive again returns through standby. A member that is no longer wanted is removed. The
// leader never demotes or removes itself.
#pragma once
#include <cstdint>
#include <optional>
#include <vector>

#include "log/log.h"

namespace ndb::control {

struct WantedMember {
  std::uint64_t raft_id = 0;
  bool wants_vote = false;
  bool alive = false;
  bool management = false;             // a management server: gets its vote before data nodes
  bool joining = false;                // a data node that is not in sync: leads only while no other member can
  bool missed = false;                 // its link has just broken: it keeps its role, but no step may count on its vote
  std::optional<std::size_t> place{};  // of a data node among the members of its node group
  bool retires = false;  // a data node that was removed from its group: its machine is about to be switched off
  NodeId zone = 0;       // meta::Layout::zones_of_votes(); 0 = a zone of its own
  friend bool operator==(const WantedMember&, const WantedMember&) = default;
};

struct MembershipStep {
  enum class Kind : std::uint8_t { none = 0, add, assign, remove } kind = Kind::none;
  std::uint64_t raft_id = 0;
  log::Role role = log::Role::spare;  // of an assign
  friend bool operator==(const MembershipStep&, const MembershipStep&) = default;
};

// The next step, or none. `leader` is the member that asks. No step leaves a set of voters without a majority that is
// known to be alive: a leader that hears no other member must not take votes away, because a change that it stores
// takes effect when it is heard again. An empty `wanted` means that nothing is known yet: no step.
MembershipStep next_membership_step(const std::vector<log::MemberInfo>& members,
                                    const std::vector<WantedMember>& wanted, std::uint64_t leader);

}  // namespace ndb::control
