// One process's control plane: what its owner is told and when, and what it does by itself.
#include <catch2/catch.hpp>
#include <deque>
#include <string>
#include <vector>

#include "control/plane.h"
#include "sim/memory_log_store.h"

using namespace ndb;
using namespace ndb::control;

namespace {

struct Process : Plane::Owner {
  sim::MemoryLogStore store;
  std::vector<std::string> told;
  Plane plane;
  env::Outbox out;
  Time now = kSecond;

  explicit Process(wire::PeerKind kind) : plane(store, Peers::Self{kind, 9, 109, 0, 0, 0, 0, {}}, 3, 0, *this) {}
  void on_peer_change(const Peers::Change& c) override { told.push_back("peer " + std::to_string(c.node)); }
  void on_applied(const Member::Applied& a) override { told.push_back(name_of(a.command.body)); }
  void on_catalog(std::shared_ptr<const meta::Catalog> catalog) override {
    told.push_back("catalog " + std::to_string(catalog->version));
  }
  void on_result(const Member::Finished& f) override {
    told.push_back(f.outcome.error == Error::ok ? "done" : "refused");
  }

  // `early`: the owner's work before run(), `late`: after it.
  template <class Early, class Late>
  void step(Early early, Late late) {
    out.begin_step();
    plane.begin(now, out);
    early();
    plane.run();
    late();
    plane.finish();
  }
  // Steps only when the plane has asked for one, or the store has something to say.
  void run(Time t) {
    for (const Time end = now + t; now < end; now += kMillisecond) {
      sim::MemoryLogStore::Completion c;
      while (store.complete(&c)) {
        env::Event e;
        e.kind = env::EventKind::stored;
        e.tag = c.tag;
        e.status = c.status;
        step([&] { plane.stored(e); }, [] {});
      }
      if (now >= out.wake) step([] {}, [] {});
    }
  }
  void hello(env::LinkId link, wire::PeerKind kind, NodeId node, std::uint8_t level = meta::kNewestLevel) {
    env::Event up;
    up.kind = env::EventKind::link_up;
    up.link = link;
    up.data = "peer";
    wire::Hello h;
    h.kind = kind;
    h.node = node;
    h.raft_id = 100u + node;
    h.session = level;
    Writer body;
    wire::encode(body, h);
    step([&] { plane.peers().on_event(now, up, out); }, [] {});
    step([&] { message(link, wire::Type::hello, body.view()); }, [] {});
    out.slot(link).bytes.clear();
  }
  bool message(env::LinkId link, wire::Type type, Bytes body) {
    wire::Message m;
    m.type = static_cast<std::uint16_t>(type);
    m.body = body;
    return plane.on_message(link, m);
  }
};

// The only voter of a log of an earlier release, in which data node 1 is up.
struct OldLog : Process {
  static constexpr std::uint8_t kLevel = meta::kOldestServedLevel - 1;

  OldLog() : Process(wire::PeerKind::mgm) {
    step([&] { REQUIRE_FALSE(plane.start(true)); }, [] {});
    run(2 * kSecond);
    auto image = std::make_shared<meta::StoredConfig>();
    image->name = "c";
    image->replicas = 1;
    image->nodes.push_back({1, meta::NodeType::data, {}, false, kNoGroup, false, {}});
    image->nodes.push_back({9, meta::NodeType::mgm, {}, false, kNoGroup, false, {}});
    meta::ChangeConfig first;
    first.cluster_id = 9;
    first.feature_level = kLevel;
    first.generation.image = image;
    // The plane sees neither entry before both are applied.
    plane.member().propose(now, {{1, 1}, 0, first});
    plane.member().propose(now, {{1, 2}, 0, meta::NodeJoins{1, 101, "host", 5001, 1, 1, false}});
    for (int ms = 0; ms < 20; ms++, now += kMillisecond) {
      for (sim::MemoryLogStore::Completion c; store.complete(&c);) plane.member().stored(now, c.tag, c.status);
      plane.member().tick(now);
    }
    REQUIRE(plane.member().catalog()->node(1)->state == meta::NodeState::joining);
    run(100 * kMillisecond);
  }
  void on_catalog(std::shared_ptr<const meta::Catalog> catalog) override { CHECK_FALSE(is_unserved(*catalog)); }
  unsigned level() const { return plane.member().catalog()->feature_level; }
};

}  // namespace

TEST_CASE_METHOD(OldLog, "a leader raises an old feature level before its owner sees the catalog") {
  CHECK(level() == kLevel);
  CHECK(plane.awaits_level());
  CHECK(plane.served_catalog()->generation == 0);
  SECTION("when the nodes that were up have called") {
    hello(1, wire::PeerKind::data, 1);
    run(100 * kMillisecond);
  }
  SECTION("or when they stay away") { run(3 * kSecond); }
  CHECK(level() == meta::kOldestServedLevel);
  CHECK_FALSE(plane.awaits_level());
  CHECK(plane.catalog()->generation == 1);
  CHECK(plane.refusal().empty());
}

TEST_CASE_METHOD(OldLog, "beside a server of an earlier release, it gives up and leaves the level alone") {
  hello(1, wire::PeerKind::data, 1, GENERATE(std::uint8_t{kLevel}, std::uint8_t{meta::kOldestServedLevel}));
  run(5 * kSecond);
  CHECK(plane.refusal().contains("'ndb-mgm upgrade'"));
  CHECK(level() == kLevel);
  CHECK(plane.catalog()->generation == 0);
}

TEST_CASE("what an owner proposes at the end of a step comes back: entry, catalog, result") {
  Process p(wire::PeerKind::data);
  p.step([&] { REQUIRE_FALSE(p.plane.start(true)); }, [] {});
  p.run(2 * kSecond);
  REQUIRE(p.plane.member().leading());
  p.told.clear();
  meta::Command c;
  c.body = meta::SetSingleUser{7};
  p.step([] {}, [&] { p.plane.member().propose(p.now, c); });
  p.run(20 * kMillisecond);
  REQUIRE(p.told.size() == 3);
  CHECK(p.told[0] == meta::name_of(c.body));
  CHECK(p.told[1] == "catalog " + std::to_string(p.plane.catalog()->version));
  CHECK(p.told[2] != "");

  SECTION("a result that is known at once needs no other event") {
    const meta::RequestId same = p.plane.member().catalog()->requests[p.plane.catalog()->requests.size() - 1].first;
    p.told.clear();
    c.request = same;
    p.step([] {}, [&] { p.plane.member().propose(p.now, c); });
    CHECK(p.out.wake <= p.now);
    p.run(kMillisecond);
    CHECK(p.told.size() == 1);
  }
}

TEST_CASE("a management server relays between data nodes, and for no one else") {
  Process p(wire::PeerKind::mgm);
  p.hello(1, wire::PeerKind::data, 1);
  p.hello(2, wire::PeerKind::data, 2);
  p.hello(3, wire::PeerKind::mgm, 3);
  CHECK(p.told == std::vector<std::string>{"peer 1", "peer 2", "peer 3"});
  auto relayed = [&](env::LinkId from, std::uint64_t to) {
    Writer body;
    body.u64(to);
    body.u64(100u + from);
    body.raw("vote for me");
    p.step([&] { CHECK(p.message(from, wire::Type::relay, body.view())); }, [] {});
    std::size_t bytes = 0;
    for (const env::LinkId link : {1u, 2u, 3u}) {
      bytes += p.out.slot(link).bytes.size();
      p.out.slot(link).bytes.clear();
    }
    return bytes != 0;
  };
  CHECK(relayed(1, 102));
  CHECK_FALSE(relayed(1, 104));
  CHECK_FALSE(relayed(1, 103));
  CHECK_FALSE(relayed(3, 102));
}

TEST_CASE("before the first hello a message reaches neither the plane nor its owner") {
  Process p(wire::PeerKind::mgm);
  p.step([&] { CHECK(p.message(5, wire::Type::node_order, {})); }, [] {});
  p.hello(5, wire::PeerKind::data, 1);
  p.step([&] { CHECK_FALSE(p.message(5, wire::Type::node_order, {})); }, [] {});
}
