// A first start with nodes that are in reserve and have a place in a node group.
#include "meta/old_levels.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::meta;

namespace {

// Three replicas, of which node 3 is inactive. The others have joined with two workers.
test::Story two_of_three(std::uint8_t level) {
  StoredConfig image = test::image_of(3, {1, 2, 3});
  image.nodes[2].disabled = image.nodes[2].has_group_wish = true;
  image.nodes[2].wished_group = 0;
  ChangeConfig first;
  first.cluster_id = 7;
  first.feature_level = level;
  first.generation.image = std::make_shared<StoredConfig>(image);
  test::Story s;
  REQUIRE(s.apply(first).error == Error::ok);
  for (NodeId id = 1; id <= 2; id++) {
    NodeJoins joins;
    joins.node = id;
    joins.raft_id = id;
    joins.workers = 2;
    REQUIRE(s.apply(joins).error == Error::ok);
  }
  return s;
}

}  // namespace

TEST_CASE("an inactive node is a member of its group from the first start on") {
  test::Story s = two_of_three(kLevelWithInactiveNodes);
  REQUIRE(s.apply(StartCluster{{1, 2}}).error == Error::ok);
  CHECK(s.c.group(0)->members == std::vector<NodeId>{1, 2, 3});
  CHECK(s.c.node(3)->state == NodeState::down);
  CHECK(fragments_on(s.c, *s.c.group(0), Balance::ra_by_ldm) == 2);
}

TEST_CASE("an earlier feature level still refuses a first start with an inactive member") {
  test::Story s = two_of_three(kLevelWithInactiveNodes - 1);
  CHECK(s.apply(StartCluster{{1, 2}}).error == Error::wrong_number_of_nodes);
}
