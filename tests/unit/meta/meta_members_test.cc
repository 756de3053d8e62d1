// Members enter and leave node groups (lib/meta/members.h).
#include <algorithm>
#include <map>
#include <utility>

#include "meta/members.h"
#include "unit/meta/meta_story.h"

namespace ndb::meta::test {
namespace {

using MemberStep = ChangeMembers::Step;
using NodeList = std::vector<NodeId>;

// Nodes 1 to 7, of which the first `replicas` are node group 0.
struct MemberStory : Story {
  explicit MemberStory(NodeId replicas, std::uint8_t workers = 1) {
    configure(image(replicas));
    ok(RaiseLevel{kNewestLevel});
    NodeList first;
    for (NodeId id = 1; id <= replicas; id++) first.push_back(id);
    join({1, 2, 3, 4, 5, 6, 7}, workers);
    ok(StartCluster{first});
    for (NodeId id = replicas + 1; id <= 7; id++) ok(in_sync(id));
    ok(create("t"));
  }
  static StoredConfig image(std::uint32_t replicas) { return image_of(replicas, {1, 2, 3, 4, 5, 6, 7}); }
  ChangeMembers step(MemberStep what, NodeId id) const { return {what, 0, id, c.group(0)->view}; }
  void add(NodeId id) {
    ok(step(MemberStep::add, id));
    ok(in_sync(id));
  }
  void remove(NodeId id) {
    ok(step(MemberStep::remove, id));
    ok(step(MemberStep::finish, id));
  }
  const NodeList& members() const { return c.group(0)->members; }
  std::vector<std::pair<NodeId, WorkerId>> primaries(const std::string& name) const {
    std::vector<std::pair<NodeId, WorkerId>> all;
    const Table& t = *c.table(name);
    for (std::size_t i = 0; i < t.distribution.groups.size(); i++) {
      const auto f = static_cast<FragmentId>(i);
      all.emplace_back(c.primary({t.id, f}), c.worker(node(c.primary({t.id, f})), f));
    }
    return all;
  }
};

}  // namespace

TEST_CASE("an added node takes no primary until it is in sync, and a leaving one gives them up first") {
  MemberStory s(2);
  const auto before = s.primaries("t");
  s.ok(s.step(MemberStep::add, 3));
  CHECK((s.node(3).state == NodeState::joining && s.primaries("t") == before && !suits_old_clients(s.c)));
  CHECK_FALSE(s.ok(s.step(MemberStep::add, 3)).changed);
  s.ok(s.in_sync(3));
  s.ok(s.step(MemberStep::remove, 1));
  CHECK_FALSE(s.ok(s.step(MemberStep::remove, 1)).changed);
  for (const FragmentId f : {FragmentId{0}, FragmentId{1}}) CHECK(s.c.backups(0, {s.c.table("t")->id, f}).back() == 1);
  const auto while_leaving = s.primaries("t");
  s.ok(s.step(MemberStep::finish, 1));
  CHECK((s.members() == NodeList{2, 3} && s.node(1).removed && s.primaries("t") == while_leaving));
  CHECK(suits_old_clients(s.c));
  CHECK_FALSE(s.ok(s.step(MemberStep::remove, 1)).changed);
}

TEST_CASE("no removal leaves a node group without a member in sync") {
  MemberStory s(2);
  s.ok(s.step(MemberStep::add, 3));
  s.ok(s.step(MemberStep::remove, 1));
  s.refused(Error::would_lose_group, s.step(MemberStep::remove, 2));
  const ChangeMembers earlier = s.step(MemberStep::finish, 1);
  s.ok(s.down(2));
  s.refused(Error::version_moved, earlier);
  s.refused(Error::would_lose_group, s.step(MemberStep::finish, 1));
  CHECK(s.c.primary(0, 0) == 1);
  s.ok(s.step(MemberStep::undo, 1));
  s.ok(s.step(MemberStep::undo, 3));
  CHECK((s.members() == NodeList{1, 2} && s.c.group(0)->passages.empty()));
}

TEST_CASE("what keeps a node from being added") {
  CHECK(small_cluster().refused(Error::illegal_change, ChangeMembers{MemberStep::add, 0, 3}).find("upgrade") !=
        std::string::npos);
  MemberStory s(4);
  s.refused(Error::no_such_group, ChangeMembers{MemberStep::add, 1, 5});
  s.refused(Error::no_such_node, s.step(MemberStep::add, 8));
  s.refused(Error::wrong_node_id, s.step(MemberStep::add, 49));
  s.ok(s.down(7));
  s.refused(Error::bad_node_state, s.step(MemberStep::add, 7));
  s.add(5);  // a replica of four moves
  s.refused(Error::wrong_number_of_nodes, s.step(MemberStep::add, 6));
  s.remove(1);
  CHECK(s.members() == NodeList{2, 3, 4, 5});
}

TEST_CASE("primaries are spread over members and workers at every size, and fragments stay with their workers") {
  const auto first = static_cast<NodeId>(GENERATE(1, 2, 3, 4));
  const auto then = static_cast<NodeId>(GENERATE(1, 2, 3, 4));
  const auto workers = static_cast<std::uint8_t>(GENERATE(1, 2, 3));
  MemberStory s(first, workers);
  for (int i = 1; i < then; i++) s.ok(s.create("t" + std::to_string(i)));
  const auto before = s.primaries("t");
  s.configure(MemberStory::image(then));
  for (NodeId id = first + 1; id <= then; id++) s.add(id);
  for (NodeId id = then + 1; id <= first; id++) s.remove(id);
  for (std::size_t f = 0; f < before.size(); f++) CHECK(s.primaries("t")[f].second == before[f].second);

  std::map<NodeId, int> of_old_tables;
  for (const auto& [id, t] : s.c.tables) {
    for (const auto& place : s.primaries(t->name)) of_old_tables[place.first]++;
  }
  for (const NodeId id : s.members()) CHECK(of_old_tables[id] == first * workers);
  s.ok(s.create("new"));
  std::map<std::pair<NodeId, WorkerId>, std::size_t> of_new_table;
  for (const auto& place : s.primaries("new")) of_new_table[place]++;
  CHECK(of_new_table.size() == std::size_t{then} * workers);
  for (const auto& [place, count] : of_new_table) CHECK(count == of_new_table.begin()->second);
}

TEST_CASE("a table that is older than NoOfReplicas spreads evenly over a further node group") {
  const auto first = static_cast<NodeId>(GENERATE(1, 2));
  MemberStory s(first, static_cast<std::uint8_t>(GENERATE(1, 2)));
  s.configure(MemberStory::image(3));
  s.ok(CreateGroups{{{5, 6, 7}}});
  const auto planned = planned_distribution(s.c, *s.c.table("t"), {});
  REQUIRE(planned.ok());
  CHECK(std::ranges::count(planned->groups, 0U) == std::ranges::count(planned->groups, 1U));
}

TEST_CASE("a restart from disks does not take the files of a node that was never in sync in its group") {
  MemberStory s(1);
  s.ok(s.step(MemberStep::add, 2));
  s.ok(s.down(1, true));
  s.refused(Error::bad_node_state, RestartCluster{{{2, s.node(2).incarnation}}, s.c.durable_epoch});
}

TEST_CASE("each set of members has a tenure of its own") {
  MemberStory s(1);
  s.ok(EpochDurable{5});
  s.ok(s.step(MemberStep::add, 2));
  s.ok(EpochDurable{7});
  s.ok(s.in_sync(2));
  s.ok(EpochDurable{9});
  s.remove(1);
  const std::vector<Tenure>& t = s.c.history.tenures;
  REQUIRE(t.size() == 3);
  CHECK((t[0].members == NodeList{1} && t[0].until == 7));
  CHECK((t[1].members == NodeList{1, 2} && t[1].since == 7 && t[1].until == 9));
  CHECK((t[2].members == NodeList{2} && t[2].since == 9 && t[2].until == Tenure::kOpen));
}

TEST_CASE("a backup goes on when a member is added, and begins again without one that leaves") {
  MemberStory s(2);
  s.ok(StartBackup{});
  const auto writer = [&](FragmentId f) { return backup_writer(s.c, *s.c.running_backup(), *s.c.group(0), {1, f}); };
  const NodeList before{writer(0), writer(1), writer(2), writer(3)};
  s.add(3);
  CHECK((s.c.running_backup()->attempt == 1 && NodeList{writer(0), writer(1), writer(2), writer(3)} == before));
  s.remove(1);
  CHECK((s.c.running_backup()->attempt == 2 && !s.c.running_backup()->writers.contains(1)));
}

TEST_CASE("a node that the configuration reserves in a group keeps its place while it is disabled") {
  MemberStory s(1);
  StoredConfig image = MemberStory::image(2);
  image.nodes.insert(image.nodes.begin() + 7, {8, NodeType::data, "h", true, 0, true, {}});
  s.configure(image);
  s.ok(SetNodeEnabled{8, true});
  CHECK(s.c.group(0)->passage(8) == Passage::reserved);
  s.come_up(8);
  CHECK(s.c.group(0)->passages.empty());
  s.remove(8);
  s.ok(s.down(8));
  s.ok(SetNodeEnabled{8, false});
  CHECK((s.members() == NodeList{1, 8} && s.c.group(0)->passage(8) == Passage::reserved));
}

}  // namespace ndb::meta::test
