// Zones (meta/layout.h), and the votes that they get (control/membership.h).
#include <catch2/catch.hpp>

#include "control/membership.h"
#include "meta/layout.h"

namespace ndb {
namespace {

// Node 1 is a management server. The others form groups of two.
meta::Layout layout_in(const std::vector<std::uint32_t>& zones) {
  std::vector<meta::Layout::Server> servers;
  for (NodeId id = 1; id <= static_cast<NodeId>(zones.size()); id++)
    servers.push_back({id, "localhost", zones[id - 1], id == 1 ? kNoGroup : id / 2U - 1});
  return meta::Layout(servers);
}

std::set<NodeId> settled_voters(const meta::Layout& layout, log::Role at_first) {
  std::vector<control::WantedMember> wanted;
  std::vector<log::MemberInfo> members;
  for (const auto& [id, zone] : layout.zones_of_votes()) {
    wanted.push_back(
        {.raft_id = id, .wants_vote = true, .alive = true, .management = id == 1, .place = id % 2, .zone = zone});
    members.push_back({id, id == 1 ? log::Role::voter : id <= limits::kVotersMax ? at_first : log::Role::standby});
  }
  for (int steps = 0; steps < 30; steps++) {
    const control::MembershipStep step = control::next_membership_step(members, wanted, 1);
    if (step == control::MembershipStep{}) break;
    members.at(step.raft_id - 1).role = step.role;
  }
  REQUIRE(control::next_membership_step(members, wanted, 1) == control::MembershipStep{});
  std::set<NodeId> voters;
  for (const log::MemberInfo& m : members) {
    if (m.role == log::Role::voter) voters.insert(static_cast<NodeId>(m.raft_id));
  }
  return voters;
}

std::string sentences_about(const meta::Layout& layout) {
  std::string all;
  for (const meta::SinglePoint& point : layout.single_points())
    all += point.sentence() + (point.is_avoidable ? "!" : ".");
  return all;
}

TEST_CASE("in every small layout of three zones, only a whole node group makes a zone indispensable") {
  const log::Role at_first = GENERATE(log::Role::standby, log::Role::voter);
  for (std::size_t servers = 3, layouts = 9; servers <= 9; servers += 2, layouts *= 9) {
    for (std::size_t number = 0; number < layouts; number++) {
      std::vector<std::uint32_t> zones{1};
      for (std::size_t rest = number; zones.size() < servers; rest /= 3)
        zones.push_back(static_cast<std::uint32_t>(1 + rest % 3));
      if (std::set(zones.begin(), zones.end()).size() < 3) continue;
      std::set<std::string> expected, named;
      for (std::size_t i = 1; i < servers; i += 2) {
        if (zones[i] == zones[i + 1]) expected.insert("zone " + std::to_string(zones[i]));
      }
      CAPTURE(zones);
      const meta::Layout layout = layout_in(zones);
      for (const meta::SinglePoint& point : layout.single_points(settled_voters(layout, at_first)))
        named.insert(point.place);
      REQUIRE(named == expected);
    }
  }
}

TEST_CASE("zones keep as many votes as they safely can") {
  CHECK(settled_voters(layout_in({1, 1, 2, 3}), log::Role::voter) == std::set<NodeId>{1, 3, 4});
  CHECK(settled_voters(layout_in({3, 1, 2, 1, 2}), log::Role::standby).size() == 5);
  CHECK(settled_voters(layout_in({3, 1, 2, 1, 2, 1, 2, 1, 2}), log::Role::standby).size() == 7);
  CHECK(settled_voters(layout_in({1, 1, 2, 1, 2}), log::Role::standby).size() == 5);
}

TEST_CASE("hosts count as zones, and within zones") {
  const std::string stops = "the loss of host 'a' would stop the cluster: ";
  CHECK(sentences_about(layout_in({0, 0, 0})).empty());
  CHECK(sentences_about(meta::Layout({{1, "m"}, {2, "a", 0, 0}, {3, "b", 0, 0}})).empty());
  CHECK(sentences_about(meta::Layout({{1, "a"}, {2, "a", 0, 0}, {3, "b", 0, 0}})) ==
        stops + "the servers elsewhere have no majority in the metadata log.");
  const meta::Layout paired({{1, "m", 1}, {2, "a", 1, 0}, {3, "a", 0, 0}, {4, "b", 1, 1}, {5, "c", 1, 1}});
  const std::string of_zone = "the loss of zone 1 would stop the cluster: it holds all replicas of node groups 0, 1.";
  CHECK(sentences_about(paired) == of_zone + stops + "it holds all replicas of node group 0!");
  CHECK(sentences_about(paired.regrouped()) == of_zone);
}

}  // namespace
}  // namespace ndb
