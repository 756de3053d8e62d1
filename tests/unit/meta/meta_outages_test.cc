// What the catalog remembers of the failures of data nodes.
#include "meta/old_levels.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::meta;
using namespace ndb::meta::test;

namespace {

Story cluster_at_level(std::uint8_t level) {
  Story s = small_cluster(3);
  s.ok(RaiseLevel{level});
  return s;
}

NodeDown verdict_at(const Story& s, NodeId id, std::int64_t when_s, bool is_crash = true) {
  NodeDown verdict = s.down(id, is_crash);
  verdict.failed_s = when_s;
  verdict.leader_number = s.c.leader_number;
  return verdict;
}

void rejoin_at(Story& s, NodeId id, std::int64_t now_s, bool follows_stop) {
  NodeJoins joins = s.joins(id);
  joins.now_s = now_s;
  joins.follows_stop = follows_stop;
  s.ok(joins);
}

}  // namespace

TEST_CASE("outages: crashes and verdicts are kept, up to a bound, and stops are not") {
  Story s = cluster_at_level(kLevelWithOutages);
  s.ok(s.down(2));
  CHECK(s.node(2).last_generation == s.c.generation);
  s.come_up(2);
  CHECK(s.node(2).outages.empty());
  CHECK(s.node(2).last_generation == 0);
  for (std::int64_t when_s = 1; when_s <= 12; when_s++) {
    s.ok(verdict_at(s, 2, when_s, when_s != 12));
    rejoin_at(s, 2, 100, false);
    s.ok(s.in_sync(2));
  }
  REQUIRE(s.node(2).outages.size() == kOutagesKept);
  CHECK(s.node(2).outages.front() == Outage{3, 4, true});
  CHECK(s.node(2).outages.back() == Outage{12, 13, false});
  CHECK(s.node(1).outages.empty());
}

TEST_CASE("outages: a node that leaves for a slow disk may be replaced, but has not crashed") {
  Story s = cluster_at_level(kLevelWithOutages);
  NodeDown stop = s.down(2);
  stop.failed_s = 10;
  s.ok(stop);
  CHECK(s.node(2).failed_s == 10);
  CHECK(s.node(2).outages.empty());
}

TEST_CASE("outages: the node corrects what the log has missed") {
  Story s = cluster_at_level(kLevelWithOutages);
  rejoin_at(s, 2, 10, false);  // it is back before the verdict
  s.ok(s.in_sync(2));
  rejoin_at(s, 2, 20, true);  // its stop has not reached the log
  s.ok(s.in_sync(2));
  s.ok(verdict_at(s, 2, 30));  // nor has this one, and the leader has missed the node
  rejoin_at(s, 2, 40, true);
  CHECK(s.node(2).outages == std::vector<Outage>{{10, 1, true}});
}

TEST_CASE("outages: a node on another host begins anew") {
  Story s = cluster_at_level(kLevelWithOutages);
  s.ok(verdict_at(s, 2, 10));
  StoredConfig image = *s.c.config();
  image.nodes[1].host = "elsewhere";
  s.configure(image);
  CHECK(s.node(2).outages.empty());
}

TEST_CASE("outages: a member that misses a restart has failed since then, from feature level 13 on") {
  const std::uint8_t level = GENERATE(kLevelWithSpares, kLevelWithReplacements);
  Story s = cluster_at_level(level);
  s.ok(verdict_at(s, 3, 10));
  s.ok(s.down(2));
  s.ok(verdict_at(s, 1, 20));
  s.ok(s.joins(1));
  s.ok(RestartCluster{{{1, s.node(1).incarnation}}, s.c.durable_epoch, 30});
  CHECK(s.node(1).failed_s == 0);
  CHECK(s.node(2).failed_s == (level == kLevelWithSpares ? 0 : 30));
  CHECK(s.node(3).failed_s == 0);  // it is in no group
  CHECK(s.node(1).outages.size() == (level == kLevelWithSpares ? 0 : 1));
}

TEST_CASE("outages: the times of joins and restarts survive their encoding") {
  NodeJoins joins = Story().joins(1);
  joins.now_s = 77;
  joins.follows_stop = true;
  const auto read_back = [](CommandBody body) {
    Writer w;
    encode(w, Command{{}, 0, std::move(body)});
    Reader r(w.view());
    Command command;
    REQUIRE(decode(r, &command));
    return command.body;
  };
  CHECK(std::get<NodeJoins>(read_back(joins)).now_s == 77);
  CHECK(std::get<NodeJoins>(read_back(joins)).follows_stop);
  CHECK(std::get<RestartCluster>(read_back(RestartCluster{{{1, 1}}, 5, 78})).now_s == 78);
}
