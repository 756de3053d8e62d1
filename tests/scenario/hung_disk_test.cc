// Disks that do not answer (node/disk_watch.h).
#include <catch2/catch.hpp>

#include "findings_of.h"
#include "prober.h"
#include "sim/keeper.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

constexpr Time kDiskTimeout = 3 * kSecond;
constexpr Time kUntilRefusal = kDiskTimeout + 3 * kSecond;
constexpr std::uint32_t kAllDisks = sim::Cluster::kAllDisks, kLogDisk = sim::Cluster::kLogDisk;

// One client keeps the rows of `t` durably, and another one probes table `u`.
struct HungDisks {
  ClusterRun run;
  Rows rows{run};
  Keeper keeper;
  std::optional<Prober> prober;
  std::string log;

  static sim::ClusterSettings impatient(sim::ClusterSettings s) {
    s.epoch_ms = 200;
    s.disk_timeout_ms = kDiskTimeout / kMillisecond;
    return s;
  }
  HungDisks(std::uint64_t seed, const sim::ClusterSettings& settings)
      : run(seed, impatient(settings)), keeper(rows, seed, 1, 200, 4, 10 * kMillisecond) {
    rows.durable = true;
    REQUIRE((run.cluster.start(kStartLimit) && run.create_table("u") && run.create_table("t")));
    run.world.start(run.cluster.add_client(keeper, kClientLimit));
    run.world.start(run.cluster.add_client(prober.emplace(run, "u"), Prober::kDeadline));
    run.world.run_for(2 * kSecond);
    run.world.on_log = [this](sim::ProcessId, env::Severity, const std::string& text) { log += text + "\n"; };
  }
  sim::ProcessId node(NodeId id) const { return run.cluster.data()[id - 1u]; }
  void hang(NodeId id, std::uint32_t disks) { run.cluster.hang_disks(node(id), disks); }
  meta::Node listed(NodeId id) const { return *run.cluster.newest()->node(id); }
  bool is_down(NodeId id) const { return listed(id).state == meta::NodeState::down; }
  bool durable_within(Time limit) {
    return run.world.run_until([this, enough = rows.acked + 20] { return rows.acked > enough; }, limit);
  }
  void check_refusal() {
    const std::uint64_t written = prober->written, read = prober->read;
    run.world.run_for(8 * kSecond);
    CHECK(prober->written == written);
    CHECK(prober->read > read);
    CHECK(std::string(error_info(prober->refusal).name) == "disk_stalled");
  }
  void finish() {
    for (const auto& processes : {run.cluster.management(), run.cluster.data()}) {
      for (const sim::ProcessId p : processes) {
        run.cluster.hang_disks(p, 0);
        run.world.start(p);
      }
    }
    CHECK(durable_within(10 * kSecond));
    run.calm([&] { return keeper.is_idle(); });
    check_rows(run, rows);
    CHECK(run.cluster.restarts() == 0);
    CHECK(run.world.failure() == "");
  }
};

}  // namespace

TEST_CASE("hung disk: the node leaves its group, stays out, and returns with its disk") {
  const std::uint32_t disks = GENERATE(as<std::uint32_t>(), 1u, kLogDisk, kAllDisks);
  const std::uint8_t workers = GENERATE(as<std::uint8_t>(), 1, 3);
  CAPTURE(disks, workers);
  HungDisks h(workers, {.groups = workers == 1 ? 1u : 2u, .workers = workers});
  const std::uint32_t incarnation = h.listed(1).incarnation;
  h.hang(1, disks == 1 ? 1u << (workers - 1) : disks);
  REQUIRE(h.run.world.run_until([&] { return h.is_down(1); }, kDiskTimeout + 2 * kSecond));
  CHECK(h.durable_within(2 * kSecond));
  h.run.world.run_for(2 * kDiskTimeout);
  CHECK(h.listed(1).incarnation == incarnation);
  CHECK(h.prober->refusal != Error::disk_stalled);
  CHECK_THAT(h.log, Catch::Contains("node 1 is down: its disk does not answer"));
  CHECK_THAT(findings_of(h.run), Catch::Contains("warning: node 1 is down because its disk does not answer"));
  h.finish();
}

TEST_CASE("hung disk: a node that starts beside it does not get in sync") {
  HungDisks h(1, {});
  h.run.world.kill(h.node(1), false);
  h.hang(1, 1);
  h.run.world.start(h.node(1));
  CHECK_FALSE(h.run.world.run_until([&] { return h.run.cluster.serves(1); }, 3 * kDiskTimeout));
  CHECK(h.is_down(1));
  CHECK(h.durable_within(kSecond));
  h.finish();
}

TEST_CASE("hung disk: while it is that of a group's last member, no node acknowledges a write") {
  const std::uint32_t groups = GENERATE(1u, 2u);
  const std::uint32_t disks = GENERATE(as<std::uint32_t>(), 1u, kAllDisks);
  CAPTURE(groups, disks);
  HungDisks h(groups, {.groups = groups});
  h.run.world.kill(h.node(2), false);
  REQUIRE(h.durable_within(5 * kSecond));
  h.hang(1, disks);
  h.run.world.run_for(kUntilRefusal);
  h.check_refusal();
  CHECK_FALSE(h.is_down(1));
  CHECK_THAT(findings_of(h.run), Catch::Contains("critical: node 1: its disk does not answer in time"));
  h.finish();
}

TEST_CASE("hung disk: members whose disks hang together both stay, until one of them is better off") {
  const std::uint32_t disks = GENERATE(as<std::uint32_t>(), 1u, kAllDisks);
  const bool together = GENERATE(true, false);
  CAPTURE(disks, together);
  HungDisks h(1, {});
  h.hang(1, disks);
  h.hang(2, disks);
  h.run.world.run_for(kUntilRefusal);
  h.check_refusal();
  h.hang(2, 0);
  h.run.world.run_for(300 * kMillisecond);
  if (together) h.hang(1, 0);
  CHECK(h.durable_within(4 * kSecond));
  CHECK_THAT(h.log, !Catch::Contains("node 2 is down"));
  CHECK((h.log.find("node 1 is down") == std::string::npos) == together);
  h.finish();
}

TEST_CASE("hung disk: the leader of the metadata log hands over") {
  const bool data_node = GENERATE(true, false);
  CAPTURE(data_node);
  HungDisks h(1, {.groups = 2});
  sim::ProcessId leader = h.run.cluster.management()[0];
  NodeId id = 0;
  if (data_node) {
    h.run.world.kill(leader, false);
    h.run.world.run_for(4 * kSecond);
    for (NodeId n = 1; n <= 4; n++) id = h.run.cluster.data_node(n)->leader().leading() ? n : id;
    REQUIRE(id != 0);
    leader = h.node(id);
  }
  h.run.cluster.hang_disks(leader, kAllDisks);
  h.run.world.run_for(kDiskTimeout);
  CHECK(h.durable_within(5 * kSecond));
  if (data_node) CHECK(h.is_down(id));
  h.run.world.run_for(8 * kSecond);
  CHECK(h.durable_within(2 * kSecond));
  h.finish();
}

TEST_CASE("hung disk: a disk that is only slow costs no member, nor does the time in which a node did not run") {
  HungDisks h(1, {.parameters = "HeartbeatIntervalDbDb=5000\n"});
  for (int i = 0; i < 4; i++) {
    h.hang(1, kAllDisks);
    h.run.world.run_for(kDiskTimeout / 2);
    if (i == 0) {
      h.run.world.pause(h.node(1));
      h.run.world.run_for(kDiskTimeout);
      h.run.world.resume(h.node(1));
      h.run.world.run_for(100 * kMillisecond);
    }
    h.hang(1, 0);
    h.run.world.run_for(100 * kMillisecond);
  }
  CHECK_THAT(h.log, Catch::Contains("node 1: its disk does not answer:"));
  CHECK_THAT(h.log, !Catch::Contains("in time") && !Catch::Contains("is down"));
  h.finish();
}
