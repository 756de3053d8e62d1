// A joining node beside the leader: its silence harms nobody until writers wait for it.
#include "unit/control/control_lone_world.h"

using namespace ndb;
using namespace ndb::control;
using namespace ndb::meta;
using namespace ndb::control::test;

namespace {

// Nodes 1 and 2 serve; node 2 was killed and is back, reads its files and has a link to the leader.
struct Joining : LoneWorld {
  std::set<NodeId> silent;
  std::vector<NodeId> awaited;  // as node 1 says

  Joining()
      : LoneWorld(2, {{1, NodeType::data, {}, false, kNoGroup, false, {}},
                      {2, NodeType::data, {}, false, kNoGroup, false, {}}}) {
    joins(1);
    joins(2);
    run(kLeaderSilence);
    REQUIRE(catalog().started);
    silent = {2};
    refused(2);
    run(20 * kMillisecond);
    REQUIRE(state() == NodeState::down);
    silent.clear();
    joins(2);
    say_hello(2);
    run(100 * kMillisecond);
    REQUIRE(state() == NodeState::joining);
  }
  NodeState state() const { return catalog().node(2)->state; }
  void joins(NodeId id) { apply(NodeJoins{id, 100u + id, "host", 5000, 1, 1, false}); }
  void refused(NodeId id) {
    Peers::Change c;
    c.kind = Peers::Change::Kind::port_refused;
    c.node = id;
    c.incarnation = catalog().node(id)->incarnation;
    leader.on_change(now, c);
  }
  void heartbeats() override {
    for (const auto& [id, node] : catalog().nodes) {
      if (node.type != NodeType::data || node.state == NodeState::down || silent.count(id) != 0) continue;
      wire::Heartbeat h = heartbeat_of(id);
      if (id == 1) h.awaited = awaited;
      leader.heard(now, std::move(h), *member);
    }
  }
  void say_hello(NodeId id) {
    wire::Hello h;
    h.kind = wire::PeerKind::data;
    h.node = id;
    h.raft_id = 100u + id;
    h.session = kNewestLevel;
    Writer body;
    wire::encode(body, h);
    wire::Message m;
    m.type = static_cast<std::uint16_t>(wire::Type::hello);
    m.body = body.view();
    peers.adopt(now, id, "host");
    peers.on_message(now, id, m, out);
    REQUIRE(peers.link_of(id) != 0);
  }
  void break_link(NodeId id) {
    env::Event e;
    e.kind = env::EventKind::link_down;
    e.link = peers.link_of(id);
    peers.on_event(now, e, out);
  }
};

}  // namespace

TEST_CASE("a joining node that says nothing is not declared dead while nobody waits for it") {
  Joining w;
  w.silent = {2};
  w.run(limits::kJoiningPatience - kSecond);
  CHECK(w.state() == NodeState::joining);
  SECTION("it speaks again") {
    w.silent.clear();
    w.run(2 * limits::kJoiningPatience);
    CHECK(w.state() == NodeState::joining);
  }
  SECTION("it never does") {
    w.run(2 * kSecond);
    CHECK(w.state() == NodeState::down);
  }
}

TEST_CASE("a silent joining node is declared dead as fast as any other when writers wait for it") {
  Joining w;
  w.awaited = {2};
  w.run(5 * kSecond);
  CHECK(w.state() == NodeState::joining);
  w.silent = {2};
  w.run(limits::kLease);
  CHECK(w.state() == NodeState::joining);
  w.run(kLeaseMargin + 40 * kMillisecond);
  CHECK(w.state() == NodeState::down);
}

TEST_CASE("a joining node whose process or link is gone is declared dead as fast as any other") {
  Joining w;
  w.silent = {2};
  SECTION("its port refuses connections") {
    w.refused(2);
    w.run(20 * kMillisecond);
  }
  SECTION("its link broke") {
    w.break_link(2);
    w.run(limits::kLease + kLeaseMargin + 40 * kMillisecond);
  }
  CHECK(w.state() == NodeState::down);
}
