// The leader's epoch clock: epochs begin and are closed as often as the configuration says.
#include "control/epochs.h"

#include "unit/control/control_lone_world.h"

using namespace ndb;
using namespace ndb::control;
using namespace ndb::meta;
using namespace ndb::control::test;

namespace {

std::vector<ConfigNode> data_nodes(NodeId count, const Values& values) {
  std::vector<ConfigNode> nodes;
  for (NodeId id = 1; id <= count; id++) nodes.push_back({id, NodeType::data, {}, false, kNoGroup, false, values});
  return nodes;
}

// The data nodes of one group, which answer every order at once, unless its step is held.
struct World : LoneWorld {
  EpochClock clock;
  bool beating = false;
  std::size_t rounds = 0;
  std::optional<wire::EpochStep> held;
  std::vector<wire::EpochOrder> flushes;
  std::vector<NodeId> ids;

  explicit World(const Values& values, NodeId nodes = 1) : LoneWorld(nodes, data_nodes(nodes, values)) {
    for (NodeId id = 1; id <= nodes; id++) {
      apply(NodeJoins{ids.emplace_back(id), 100U + id, "host", static_cast<std::uint16_t>(5000 + id), 1, 1, false});
    }
    apply(StartCluster{ids});
    REQUIRE(catalog().started);
    beating = true;
    configure();
    run(100 * kMillisecond);
  }
  void take(const config::Settings& settings) override {
    LoneWorld::take(settings);
    clock.configure(settings);
  }
  void heartbeats() override {
    for (const NodeId id : ids) {
      if (beating) leader.heard(now, heartbeat_of(id), *member);
    }
  }
  void stepped() override {
    clock.step(now, *member, leader, out);
    answer();
  }
  void answer() {
    for (const auto& o : std::exchange(clock.orders, {})) {
      rounds += o.order.step == wire::EpochStep::enter;
      if (o.order.step == wire::EpochStep::flush) flushes.push_back(o.order);
      if (o.order.step == held) continue;
      wire::EpochReport r;
      r.node = o.node;
      r.incarnation = catalog().node(o.node)->incarnation;
      r.round = o.order.round;
      r.step = o.order.step;
      r.now = std::max(clock.present(), o.order.epoch + 1);
      clock.on_report(r);
    }
  }
};

}  // namespace

TEST_CASE("an epoch begins every TimeBetweenEpochs, and one is made durable every TimeBetweenGlobalCheckpoints") {
  World w(Values{{"TimeBetweenEpochs", "50"}, {"TimeBetweenGlobalCheckpoints", "500"}});
  const Epoch epoch = w.clock.present();
  const Epoch durable = w.catalog().durable_epoch;
  const std::size_t rounds = w.rounds;
  w.run(2 * kSecond);
  CHECK(w.clock.present() - epoch >= 40);
  CHECK(w.clock.present() - epoch <= 46);  // closing one begins another
  CHECK(w.rounds - rounds == 4);
  CHECK(w.catalog().durable_epoch - durable >= 30);  // the last round is under way
  CHECK(w.catalog().durable_epoch < w.clock.present() + 2);
}

TEST_CASE("other times, other numbers") {
  World w(Values{{"TimeBetweenEpochs", "1000"}, {"TimeBetweenGlobalCheckpoints", "100"}});
  const Epoch epoch = w.clock.present();
  const std::size_t rounds = w.rounds;
  w.run(2 * kSecond);
  CHECK(w.rounds - rounds == 20);
  CHECK(w.clock.present() - epoch <= 24);  // no faster than they are closed
  World none(Values{{"TimeBetweenEpochs", "0"}});
  CHECK(none.clock.present() == 0);
}

TEST_CASE("times told while running count instead of the configuration's, at once, until they are taken back") {
  World w(Values{{"TimeBetweenEpochs", "1000"}, {"TimeBetweenGlobalCheckpoints", "30000"}});
  w.run(100 * kMillisecond);
  std::size_t rounds = w.rounds;
  Epoch epoch = w.clock.present();
  w.set_live("TimeBetweenGlobalCheckpoints", "100");
  w.set_live("TimeBetweenEpochs", "20");
  w.set_live("DataMemory", "20");
  w.run(kSecond);
  CHECK(w.rounds - rounds >= 9);
  CHECK(w.clock.present() - epoch >= 40);
  w.set_live("TimeBetweenGlobalCheckpoints", "");
  w.set_live("TimeBetweenEpochs", "");
  w.run(200 * kMillisecond);
  rounds = w.rounds;
  epoch = w.clock.present();
  w.run(5 * kSecond);
  CHECK(w.rounds == rounds);
  CHECK(w.clock.present() - epoch <= 6);
}

TEST_CASE("a commit is durable after TimeBetweenGlobalCheckpoints, whenever it was made") {
  World w(Values{{"TimeBetweenEpochs", "100"}, {"TimeBetweenGlobalCheckpoints", "2000"}});
  w.run(GENERATE(range(2000, 4400, 200)) * kMillisecond);
  const Epoch of_commit = w.clock.present();
  w.run(2200 * kMillisecond);
  CHECK(w.catalog().durable_epoch >= of_commit);
}

// Neither the old nor the new primary of a fragment would wait until its last records are visible everywhere.
TEST_CASE("a round begins again if primaries move before its flush, although the same nodes stay in sync") {
  World w(Values{{"TimeBetweenGlobalCheckpoints", "100"}}, 2);
  w.held = GENERATE(wire::EpochStep::enter, wire::EpochStep::make_visible);
  w.run(150 * kMillisecond);
  w.flushes.clear();
  w.apply(ChangeMembers{ChangeMembers::Step::remove, 0, 1});
  REQUIRE(w.catalog().group(0)->passage(1) == Passage::leaving);
  const View moved = w.catalog().group(0)->view;
  w.held.reset();
  w.run(300 * kMillisecond);
  REQUIRE(!w.flushes.empty());
  CHECK(w.flushes.front().view >= moved);
}
