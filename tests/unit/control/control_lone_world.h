// The only member of a metadata log, which leads it, and virtual time: what the tests of those who act beside the
// leader begin with. Data nodes are what a test says in their name.
#pragma once
#include <catch2/catch.hpp>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "control/leader.h"
#include "control/live.h"
#include "sim/memory_log_store.h"

namespace ndb::control::test {

using Values = std::map<std::string, std::string>;  // parameters of the data nodes

struct LoneWorld {
  sim::MemoryLogStore store;
  std::unique_ptr<Member> member;
  Peers peers{Peers::Self{wire::PeerKind::mgm, 10, 1, 0, 0, 0, 0, {}}};
  Leader leader;
  LiveValues live_values;
  std::uint64_t configured = 0;  // the generation that `leader` knows
  env::Outbox out;
  Time now = kSecond;

  // With data nodes as given and management server 10; the configuration is generation 1.
  LoneWorld(std::uint32_t replicas, std::vector<meta::ConfigNode> nodes) {
    member = std::make_unique<Member>(store, MemberOptions{1, 3, 0, 1, true});
    REQUIRE_FALSE(member->bootstrap());
    REQUIRE_FALSE(member->start(now));
    run(2 * kSecond);
    REQUIRE(member->leading());
    auto image = std::make_shared<meta::StoredConfig>();
    image->name = "c";
    image->replicas = replicas;
    image->nodes = std::move(nodes);
    for (meta::ConfigNode& n : image->nodes) n.values.emplace("HeartbeatIntervalDbDb", "50");  // limits::kLease
    image->nodes.push_back({10, meta::NodeType::mgm, {}, false, kNoGroup, false, {}});
    meta::ChangeConfig change;
    change.cluster_id = 9;
    change.feature_level = meta::kOldestServedLevel;
    change.generation.image = image;
    apply(change);
    REQUIRE(catalog().generation == 1);
  }
  virtual ~LoneWorld() = default;

  const meta::Catalog& catalog() const { return *member->catalog(); }
  void apply(meta::CommandBody body) {
    meta::Command c;
    c.body = std::move(body);
    member->propose(now, std::move(c));
    run(20 * kMillisecond);
  }
  void run(Time t) {
    for (const Time end = now + t; now < end; now += kMillisecond) {
      sim::MemoryLogStore::Completion c;
      while (store.complete(&c)) member->stored(now, c.tag, c.status);
      member->tick(now);
      member->applied.clear();
      member->finished.clear();
      member->sends.clear();
      if (configured != catalog().generation) configure();
      if (now % (20 * kMillisecond) == 0) heartbeats();
      leader.step(now, *member, peers, out);
      stepped();
    }
  }
  void set_live(const char* name, const char* value) {
    live_values.set(name, value);
    configure();
  }
  void configure() {  // as control::Plane does
    configured = catalog().generation;
    take(live_values.settings(catalog()));
  }
  virtual void take(const config::Settings& settings) { leader.configure(settings); }
  wire::Heartbeat heartbeat_of(NodeId id) const {
    wire::Heartbeat h;
    h.node = id;
    h.incarnation = catalog().node(id)->incarnation;
    h.sent = static_cast<std::uint64_t>(now);
    h.version = h.oldest_open = catalog().version;
    return h;
  }
  virtual void heartbeats() {}  // time for them
  virtual void stepped() {}     // after each millisecond
};

}  // namespace ndb::control::test
