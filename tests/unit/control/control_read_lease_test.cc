// When the leader gives its verdict on a node whose port refuses connections, and when a member applies it.
#include "unit/control/control_lone_world.h"
#include "wire/read_lease.h"

using namespace ndb;
using namespace ndb::control;
using namespace ndb::meta;
using namespace ndb::control::test;

namespace {

constexpr Time kRespected = wire::with_drift(wire::kReadLease);
constexpr Time kSlack = 10 * kMillisecond;

// Two data nodes in sync with a table, and with leases of six seconds.
struct Pair : LoneWorld {
  std::map<NodeId, bool> beating;

  explicit Pair(std::uint8_t level = wire::kLevelWithReadLeases)
      : LoneWorld(2, {{1, NodeType::data, {}, false, kNoGroup, false, {}},
                      {2, NodeType::data, {}, false, kNoGroup, false, {}}}) {
    apply(RaiseLevel{level});
    set_live("HeartbeatIntervalDbDb", "1500");
    for (const NodeId id : {NodeId{1}, NodeId{2}}) joins(id);
    run(2 * kSecond);
    apply(table("t"));
    REQUIRE(catalog().table("t") != nullptr);
  }
  static CreateTable table(const char* name) {
    CreateTable x;
    x.table.name = name;
    x.table.columns = {{"id", Type::bigint, 0, 0, 0, false, {}}};
    x.table.primary_key = {0};
    return x;
  }
  void joins(NodeId id) {
    apply(NodeJoins{id, 100U + id, "host", static_cast<std::uint16_t>(5000 + id), 1, 1, false});
    beating[id] = true;
  }
  void heartbeats() override {
    for (const auto& [id, on] : beating) {
      if (on) leader.heard(now, heartbeat_of(id), *member);
    }
  }
  void falls_silent(NodeId id) {
    leader.heard(now, heartbeat_of(id), *member);
    beating[id] = false;
  }
  void tell(Peers::Change::Kind kind, NodeId id, std::uint32_t of_incarnation) {
    Peers::Change change;
    change.kind = kind;
    change.node = id;
    change.incarnation = of_incarnation;
    leader.on_change(now, change);
  }
  void refuses(NodeId id) { tell(Peers::Change::Kind::port_refused, id, incarnation(id)); }
  void change_leader() {
    leader = Leader{};
    configure();
    run(kMillisecond);
  }
  [[nodiscard]] std::uint32_t incarnation(NodeId id) const { return catalog().node(id)->incarnation; }
  [[nodiscard]] bool is_down(NodeId id) const { return catalog().node(id)->state == NodeState::down; }
  void check_verdict_after(NodeId id, Time wait) {
    run(wait - kMillisecond);
    CHECK_FALSE(is_down(id));
    run(kSlack);
    CHECK(is_down(id));
  }
};

}  // namespace

TEST_CASE("a node whose port refuses is declared dead when its read lease has ended") {
  Pair w;
  w.falls_silent(1);
  w.refuses(1);
  SECTION("nothing else happens") {}
  SECTION("its next process links to the leader") { w.tell(Peers::Change::Kind::up, 1, 0); }
  w.check_verdict_after(1, kRespected);
}

TEST_CASE("a node whose link returns within its read lease stays") {
  Pair w;
  w.falls_silent(1);
  w.refuses(1);
  w.run(100 * kMillisecond);
  w.tell(Peers::Change::Kind::up, 1, w.incarnation(1));
  w.run(kSecond);
  CHECK_FALSE(w.is_down(1));
}

TEST_CASE("the leader waits for no read lease that cannot exist") {
  const bool is_joining = GENERATE(false, true);
  Pair w(static_cast<std::uint8_t>(wire::kLevelWithReadLeases - (is_joining ? 0 : 1)));
  if (is_joining) w.joins(1);
  w.falls_silent(1);
  w.refuses(1);
  w.run(kSlack);
  CHECK(w.is_down(1));
}

TEST_CASE("a new leader waits for the read leases of earlier ones, unless the node knows of it") {
  Pair w;
  w.falls_silent(1);
  w.change_leader();
  Time wait = (2 * limits::kMetaElection) + kRespected - kMillisecond;
  SECTION("the node was not heard") {}
  SECTION("it was heard with an older catalog") {
    wire::Heartbeat behind = w.heartbeat_of(1);
    behind.version--;
    REQUIRE(w.leader.heard(w.now, behind, *w.member) != 0);
  }
  SECTION("it was heard with the catalog of this leader") {
    w.falls_silent(1);
    wait = kRespected;
  }
  w.refuses(1);
  w.check_verdict_after(1, wait);
}

TEST_CASE("no rows are placed while a verdict waits for a read lease") {
  Pair w;
  w.falls_silent(1);
  w.refuses(1);
  w.run(kMillisecond);
  w.apply(Pair::table("u"));
  CHECK(w.catalog().table("u") == nullptr);
  w.run(kRespected);
  CHECK(w.catalog().table("u") != nullptr);
}

TEST_CASE("a silent node is the last of its group while the verdict on its peer waits") {
  Pair w;
  w.run(8 * kSecond);  // no earlier leader counts any more
  w.falls_silent(2);
  w.run(6500 * kMillisecond);  // the leader waits 6.6 s for node 2
  w.falls_silent(1);
  w.refuses(1);
  w.run(kSecond);
  CHECK(w.is_down(1));
  CHECK_FALSE(w.is_down(2));
}

TEST_CASE("a member applies no verdict before the time that it has promised") {
  Pair w;
  CHECK_FALSE(w.member->defer_verdict(1, w.incarnation(1) + 1, w.now + kSecond));
  const Time promised = w.now + kSecond;
  REQUIRE(w.member->defer_verdict(1, w.incarnation(1), promised));
  w.falls_silent(1);
  w.refuses(1);
  w.run(kRespected + kSlack);
  CHECK_FALSE(w.member->defer_verdict(1, w.incarnation(1), w.now + kSecond));
  CHECK(w.member->wake() >= w.now);
  w.check_verdict_after(1, promised - w.now);
  CHECK_FALSE(w.member->defer_verdict(1, w.incarnation(1), w.now + kSecond));
}

TEST_CASE("a node's own stop does not wait for such a promise") {
  Pair w;
  REQUIRE(w.member->defer_verdict(1, w.incarnation(1), w.now + kSecond));
  w.apply(NodeDown{1, w.incarnation(1), "stopped", false});
  CHECK(w.is_down(1));
}
