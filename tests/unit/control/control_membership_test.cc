// Which change of the metadata log's membership comes next (lib/control/membership.h).
#include <bit>
#include <catch2/catch.hpp>
#include <numeric>

#include "control/membership.h"

namespace ndb {
namespace {

using control::MembershipStep;
using control::WantedMember;
using log::MemberInfo;
using log::Role;

TEST_CASE("the next step of the membership, by the table") {
  auto next = [](std::vector<MemberInfo> members, std::vector<WantedMember> wanted, std::uint64_t leader = 1) {
    return control::next_membership_step(members, wanted, leader);
  };
  using Kind = MembershipStep::Kind;
  const WantedMember m1{1, true, true, true}, d2{2, true, true, false}, d3{3, true, true, false};
  const MemberInfo v1{1, Role::voter}, v2{2, Role::voter}, v3{3, Role::voter};
  const WantedMember dead2{2, true, false, false}, dead3{3, true, false, false}, quiet2{2, false, true, false};
  CHECK(next({v1}, {}) == MembershipStep{});
  CHECK(next({v1}, {m1}) == MembershipStep{});
  CHECK(next({v1}, {m1, d2}) == MembershipStep{Kind::add, 2, Role::spare});
  CHECK(next({v1}, {m1, dead2}) == MembershipStep{});
  CHECK(next({v1, {2, Role::spare}}, {m1, d2}) == MembershipStep{Kind::assign, 2, Role::standby});
  // A data node is no second voter as long as nobody could be the third; a management server is.
  const MemberInfo s2{2, Role::standby}, s3{3, Role::standby};
  CHECK(next({v1, s2}, {m1, d2}) == MembershipStep{});
  CHECK(next({v1, s2, s3}, {m1, d2, dead3}) == MembershipStep{});
  CHECK(next({v1, s2, s3}, {m1, d2, d3}) == MembershipStep{Kind::assign, 2, Role::voter});
  CHECK(next({v1, v2, s3}, {m1, d2, d3}) == MembershipStep{Kind::assign, 3, Role::voter});
  CHECK(next({v1, s2}, {m1, {2, true, true, true}}) == MembershipStep{Kind::assign, 2, Role::voter});
  CHECK(next({v1, {2, Role::standby}}, {m1, quiet2}) == MembershipStep{});
  // A lone dead one of three keeps its vote; it goes from four, with another dead one, or when somebody takes its
  // place.
  CHECK(next({v1, v2, v3}, {m1, dead2, dead3}) == MembershipStep{});  // who hears nobody takes no vote away
  const MemberInfo v4{4, Role::voter}, v5{5, Role::voter};
  const WantedMember d4{4, true, true, false}, d5{5, true, true, false};
  CHECK(next({v1, v2, v3}, {m1, dead2, d3}) == MembershipStep{});
  CHECK(next({v1, v2, v3, v4}, {m1, dead2, d3, d4}) == MembershipStep{Kind::assign, 2, Role::spare});
  CHECK(next({v1, v2, v3, v4, v5}, {m1, dead2, d3, d4, d5}) == MembershipStep{});
  CHECK(next({v1, v2, v3, v4, v5}, {m1, dead2, dead3, d4, d5}) == MembershipStep{Kind::assign, 2, Role::spare});
  CHECK(next({v1, v2, v3, {4, Role::standby}}, {m1, dead2, d3, d4}) == MembershipStep{Kind::assign, 2, Role::spare});
  CHECK(next({v1, v2, v3, {4, Role::spare}}, {m1, dead2, d3, d4}) == MembershipStep{Kind::assign, 4, Role::standby});
  CHECK(next({v1, v2, v3}, {m1, d3}) == MembershipStep{Kind::assign, 2, Role::spare});
  CHECK(next({v1, {2, Role::spare}, v3}, {m1, d3}) == MembershipStep{Kind::remove, 2, Role::spare});
  CHECK(next({v1, v2}, {m1, quiet2}) == MembershipStep{Kind::assign, 2, Role::standby});
  // A data node that was declared dead while its process lives keeps its vote in the same way; a management server that
  // leaves gives it back.
  CHECK(next({v1, v2, v3}, {m1, quiet2, d3}) == MembershipStep{});
  CHECK(next({v1, v2, v3, v4}, {m1, quiet2, d3, d4}) == MembershipStep{Kind::assign, 2, Role::standby});
  CHECK(next({v1, v2, v3}, {m1, {2, false, true, true}, d3}) == MembershipStep{Kind::assign, 2, Role::standby});
  // One living vote less would leave two of which one is dead: not now. The dead one leaves first.
  CHECK(next({v1, v2, v3}, {m1, quiet2, dead3}) == MembershipStep{Kind::assign, 3, Role::spare});
  CHECK(next({v2, v3}, {d2, d3}, 9) == MembershipStep{});
  // A management server whose link has just broken may be dead.
  const WantedMember missed3{3, true, true, true, false, true};
  CHECK(next({v1, v2, v3, {4, Role::standby}}, {m1, quiet2, missed3, d4}) ==
        MembershipStep{Kind::assign, 4, Role::voter});
  CHECK(next({v1, s3}, {m1, missed3}) == MembershipStep{});
  // The leader stays, wanted or not.
  CHECK(next({v1}, {d2, d3}).kind == Kind::add);
  CHECK(next({v1, v2, v3}, {d2, d3}) == MembershipStep{});
}

TEST_CASE("whoever has voted so far, the votes end up spread over the places within node groups") {
  const unsigned replicas = GENERATE(2u, 3u), servers = GENERATE(1u, 3u), nodes = 12;
  for (unsigned voted = 0; voted < 1u << nodes; voted++) {
    if (static_cast<unsigned>(std::popcount(voted)) + servers > 7) continue;
    std::vector<MemberInfo> members;
    std::vector<WantedMember> wanted;
    for (unsigned i = 0; i < nodes + servers; i++) {
      members.push_back({i + 1, i >= nodes || (voted >> i & 1) != 0 ? Role::voter : Role::standby});
      wanted.push_back({.raft_id = i + 1, .wants_vote = true, .alive = true, .management = i >= nodes});
      if (i < 6 || (i >= 12 - 2 * replicas && i < nodes)) wanted.back().place = i % replicas;  // not all have a group
    }
    for (int steps = 0;; steps++) {
      const MembershipStep s = control::next_membership_step(members, wanted, nodes + 1);
      if (s == MembershipStep{}) break;
      if (steps == 20) FAIL("the votes keep moving");
      members[s.raft_id - 1].role = s.role;
    }
    std::vector<unsigned> votes(replicas);
    for (unsigned i = 0; i < nodes; i++) {
      if (members[i].role == Role::voter) votes.at(wanted[i].place.value())++;
    }
    REQUIRE(std::accumulate(votes.begin(), votes.end(), servers) == 7);
    REQUIRE(std::ranges::max(votes) - std::ranges::min(votes) <= 1);
  }
}

}  // namespace
}  // namespace ndb
