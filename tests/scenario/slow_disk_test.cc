// Disks that are much slower than their peers' (control/slow_disks.h).
#include <catch2/catch.hpp>

#include "findings_of.h"
#include "sim/cluster_run.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

constexpr Time kSickSync = 200 * kMillisecond;
constexpr Time kPromisedRelief = 120 * kSecond;
constexpr const char* kImpatient = "SlowDiskTimeout=8000\n";
constexpr Time kImpatientRelief = 20 * kSecond, kFirstReturn = 30 * kSecond;

// Runs one transaction of two writes and a commit after the other, and never retries.
class Clerk final : public sim::Actor {
 public:
  static constexpr std::uint64_t kRows = 32;

  Clerk(ClusterRun& run, bool durable) : run_(run), commit_(durable ? wire::kCommit | wire::kDurable : wire::kCommit) {}
  std::map<std::uint64_t, std::uint64_t> rows;  // as committed
  std::uint64_t commits = 0, failures = 0;
  Time last_commit_took = 0;

  Time act(Time now, client::ClientMachine& m) override {
    if (is_waiting_) return kNever;
    if (now < due_) return due_;
    if (is_idle()) {
      if (run_.quiet || !m.catalog() || m.catalog()->table(run_.table.id()) == nullptr) return now + kPause;
      handle_ = m.open(0);
      value_++;
      step_ = 0;
    }
    if (step_ < 2) run_.table.put(m, handle_, wire::Op::write, row(step_), value_);
    m.send(handle_, step_++ == 2 ? commit_ : 0);
    sent_ = now;
    is_waiting_ = true;
    return kNever;
  }
  void answered(Time now, const client::RequestResult& r, client::ClientMachine& m) override {
    if (r.state == wire::TxnState::unknown) return m.ask_again(handle_);
    is_waiting_ = false;
    due_ = now + kPause;
    if (r.state == wire::TxnState::open) return;
    if (r.state == wire::TxnState::committed) {
      rows[row(0)] = rows[row(1)] = value_;
      last_commit_took = now - sent_;
    }
    ++(r.state == wire::TxnState::committed ? commits : failures);
    m.release(std::exchange(handle_, client::kNoHandle));
  }
  void lost() override { run_.world.fail("nothing kills a client here"); }
  bool is_idle() const { return handle_ == client::kNoHandle; }

 private:
  static constexpr Time kPause = 40 * kMillisecond;
  std::uint64_t row(std::uint64_t step) const { return (2 * value_ + step) % kRows; }

  ClusterRun& run_;
  const std::uint8_t commit_;
  client::Handle handle_ = client::kNoHandle;
  std::uint64_t value_ = 0, step_ = 0;
  Time due_ = 0, sent_ = 0;
  bool is_waiting_ = false;
};

struct SlowDiskRun {
  ClusterRun run;
  Clerk clerk;
  std::string log;

  static sim::ClusterSettings with_default_leases(sim::ClusterSettings s) {
    s.default_leases = true;
    return s;
  }
  explicit SlowDiskRun(const sim::ClusterSettings& settings, bool durable = true, std::uint64_t seed = 0)
      : run(seed + settings.replicas + settings.workers, with_default_leases(settings)), clerk(run, durable) {
    REQUIRE((run.cluster.start(kStartLimit) && run.create_table("t") && run.table.find(*run.cluster.newest(), "t")));
    run.world.start(run.cluster.add_client(clerk, limits::kClientDeadline));
    run.world.run_for(3 * kSecond);
    run.world.on_log = [this](sim::ProcessId, env::Severity, const std::string& text) { log += text + "\n"; };
  }
  sim::ProcessId node(NodeId id) const { return run.cluster.data()[id - 1U]; }
  void slow(NodeId id, Time more = kSickSync, std::uint32_t disks = sim::Cluster::kAllDisks) {
    run.cluster.slow_disks(node(id), disks, more);
  }
  bool serves(NodeId id) const { return run.cluster.serves(id); }
  bool leaves_within(NodeId id, Time limit) {
    return run.world.run_until([&] { return !serves(id); }, limit);
  }
  bool returns_within(NodeId id, Time limit) {
    return run.world.run_until([&] { return serves(id); }, limit);
  }
  void check_commits_are_quick() {
    REQUIRE(run.world.run_until([this, enough = clerk.commits + 10] { return clerk.commits > enough; }, 10 * kSecond));
    CHECK(clerk.last_commit_took < kSickSync / 4);
  }
  void restart(NodeId id) {
    REQUIRE(run.ask({"ndb restart node", {{"nodes", std::to_string(id)}}, {}, false, {}, {}}).ok());
    REQUIRE(leaves_within(id, 10 * kSecond));
  }
  void finish(bool has_had_crash = false) {
    for (const sim::ProcessId p : run.cluster.data()) run.cluster.slow_disks(p, 0, 0);
    for (const auto& processes : {run.cluster.management(), run.cluster.data()}) {
      for (const sim::ProcessId p : processes) run.world.start(p);
    }
    run.calm([&] { return clerk.is_idle(); });
    std::map<std::uint64_t, std::uint64_t> found;
    for (const auto& [id, image] : run.scan_all()) found[id] = run.table.value_of(image);
    CHECK(found == clerk.rows);
    run.cluster.check_rows("t");
    CHECK(run.world.failure() == "");
    if (has_had_crash) return;
    CHECK(clerk.failures == 0);
    CHECK_THAT(log, !Catch::Contains("declaring node"));
  }
};

}  // namespace

TEST_CASE("slow disk: the node is named, leaves within two minutes, stays out, and returns with its disk") {
  SlowDiskRun s({});
  s.slow(2);
  s.run.world.run_for(30 * kSecond);
  CHECK(s.clerk.last_commit_took >= kSickSync);
  CHECK_THAT(findings_of(s.run), Catch::Contains("warning: node 2: its disk is much slower than its peers': a sync"));
  REQUIRE(s.leaves_within(2, kPromisedRelief - 40 * kSecond));
  s.check_commits_are_quick();
  const std::uint32_t incarnation = s.run.cluster.newest()->node(2)->incarnation;
  s.run.world.run_for(60 * kSecond);
  CHECK(s.run.cluster.newest()->node(2)->incarnation == incarnation);
  CHECK_THAT(s.log, Catch::Contains("node 2 is down: its disk is too slow"));
  CHECK_THAT(findings_of(s.run), Catch::Contains("warning: node 2 is down because its disk is too slow"));
  CHECK_FALSE(s.run.ask({"ndb restart node", {{"nodes", "1"}}, {}, false, {}, {}}).ok());
  s.slow(2, 0);
  CHECK_FALSE(s.returns_within(2, 15 * kSecond));
  REQUIRE(s.returns_within(2, 15 * kSecond));
  s.run.world.run_for(2 * kSecond);
  CHECK_THAT(findings_of(s.run), !Catch::Contains("node 2"));
  s.finish();
}

TEST_CASE("slow disk: all members but the good one leave, with any number of replicas and workers") {
  const std::uint32_t replicas = GENERATE(2U, 3U, 4U);
  const bool durable = GENERATE(true, false);
  const std::uint8_t workers = durable == (replicas == 3) ? 1 : 3;
  CAPTURE(replicas, durable, workers);
  SlowDiskRun s({.replicas = replicas, .workers = workers, .worker_links = durable, .parameters = kImpatient}, durable);
  for (NodeId id = 1; id < static_cast<NodeId>(replicas); id++) s.slow(id, kSickSync, 1U << (workers - 1));
  for (NodeId id = 1; id < static_cast<NodeId>(replicas); id++) CHECK(s.leaves_within(id, kImpatientRelief));
  s.check_commits_are_quick();
  CHECK_FALSE(s.leaves_within(static_cast<NodeId>(replicas), 10 * kSecond));
  s.finish();
}

TEST_CASE("slow disk: the node also leaves if a sync takes seconds, or syncs are rare") {
  const bool is_rare = GENERATE(true, false);
  CAPTURE(is_rare);
  SlowDiskRun s({.epoch_ms = is_rare ? 10000U : 2000U, .parameters = kImpatient}, !is_rare);
  s.slow(1, is_rare ? kSickSync : 2 * kSecond);
  REQUIRE(s.leaves_within(1, 2 * kImpatientRelief));
  CHECK_FALSE(s.returns_within(1, kFirstReturn));
  s.finish();
}

TEST_CASE("slow disk: a group's only copy is named, and stays") {
  const std::uint32_t replicas = GENERATE(1U, 2U);
  CAPTURE(replicas);
  SlowDiskRun s({.replicas = replicas, .groups = 2, .parameters = kImpatient});
  if (replicas == 2) s.run.world.kill(s.node(2), false);
  s.slow(1);
  CHECK_FALSE(s.leaves_within(1, kImpatientRelief));
  CHECK_THAT(findings_of(s.run), Catch::Contains("node 1: its disk is much slower"));
  CHECK_THAT(s.log, !Catch::Contains("leaving its node group"));
  s.finish(replicas == 2);
}

TEST_CASE("slow disk: a peer whose own disk is full is no good copy") {
  SlowDiskRun s({.redo_file_kib = 32, .parameters = kImpatient});
  s.run.cluster.fill_disks(2, true);
  REQUIRE(s.run.world.run_until([&] { return s.log.contains("node 2: its disk is full"); }, kPromisedRelief));
  s.slow(1);
  CHECK_FALSE(s.leaves_within(1, kImpatientRelief));
  s.run.cluster.fill_disks(2, false);
  s.finish(true);
}

TEST_CASE("slow disk: nobody leaves or is named when all disks are slow, differ a little, or stall now and then") {
  const auto [first, second, sick_s] = GENERATE(
      table<Time, Time, int>({{kSickSync, kSickSync / 3, 6}, {15 * kMillisecond, 0, 6}, {5 * kSickSync, 0, 1}}));
  CAPTURE(first, second, sick_s);
  SlowDiskRun s({.parameters = kImpatient});
  s.slow(2, second);
  for (int second_of_run = 0; second_of_run < 48; second_of_run++) {
    s.slow(1, second_of_run % 6 < sick_s ? first : 0);
    s.run.world.run_for(kSecond);
  }
  CHECK_THAT(s.log, !Catch::Contains("its disk"));
  s.finish();
}

TEST_CASE("slow disk: the old figure of an idle peer does not count against a node") {
  SlowDiskRun s({.parameters = kImpatient});
  s.slow(1);
  s.run.world.run_for(2 * kSecond);
  s.run.quiet = true;
  s.run.world.run_for(3 * kSecond);
  s.slow(2);
  CHECK_FALSE(s.leaves_within(1, kImpatientRelief));
  s.finish();
}

TEST_CASE("slow disk: the node stays without a timeout, and below the feature level") {
  const bool is_old = GENERATE(true, false);
  CAPTURE(is_old);
  SlowDiskRun s(is_old ? sim::ClusterSettings{.first_level = 12}
                       : sim::ClusterSettings{.parameters = "SlowDiskTimeout=0\n"});
  s.slow(1);
  CHECK_FALSE(s.leaves_within(1, 60 * kSecond));
  CHECK(s.log.contains("node 1: its disk is much slower") != is_old);
  s.finish();
}

TEST_CASE("slow disk: the node returns when its peer is no faster, and when the cluster restarts") {
  const bool peer_dies = GENERATE(true, false);
  CAPTURE(peer_dies);
  SlowDiskRun s({.parameters = kImpatient});
  s.slow(1);
  REQUIRE(s.leaves_within(1, kImpatientRelief));
  s.run.world.run_for(2 * kSecond);
  if (peer_dies) s.run.world.kill(s.node(2), true);
  s.run.world.run_for(2 * kSecond);
  s.slow(2);
  s.run.world.start(s.node(2));
  CHECK(s.returns_within(1, 2 * kFirstReturn));
  CHECK_FALSE(s.leaves_within(1, kImpatientRelief));
  s.finish(peer_dies);
}

TEST_CASE("slow disk: a node whose peer fails or stops while it prepares to leave, stays") {
  const bool is_planned = GENERATE(true, false);
  CAPTURE(is_planned);
  SlowDiskRun s({.parameters = kImpatient});
  s.slow(1, kSecond);
  REQUIRE(s.run.world.run_until([&] { return s.log.contains("leaving its node group"); }, 2 * kImpatientRelief));
  is_planned ? s.run.world.stop(s.node(2)) : s.run.world.pause(s.node(2));
  CHECK(s.returns_within(1, kImpatientRelief));
  CHECK_THAT(s.log, Catch::Contains("node 1: not stopping after all"));
  const std::uint64_t commits = s.clerk.commits;
  CHECK_FALSE(s.leaves_within(1, kImpatientRelief));
  CHECK(s.clerk.commits > commits);
  if (!is_planned) s.run.world.resume(s.node(2));
  s.finish(true);
}

TEST_CASE("slow disk: one that is well only while its node is out, waits longer each time") {
  SlowDiskRun s({.parameters = kImpatient});
  std::vector<Time> absences;
  for (int relapse = 0; relapse < 3; relapse++) {
    s.slow(1);
    REQUIRE(s.leaves_within(1, kImpatientRelief));
    s.slow(1, 0);
    const Time left = s.run.world.now();
    REQUIRE(s.returns_within(1, 400 * kSecond));
    absences.push_back(s.run.world.now() - left);
  }
  CHECK(absences[1] > 3 * absences[0]);
  CHECK(absences[2] > 3 * absences[1]);
  s.finish();
}

TEST_CASE("slow disk: one that flaps does not bring its node back") {
  SlowDiskRun s({.parameters = kImpatient});
  s.slow(1);
  REQUIRE(s.leaves_within(1, kImpatientRelief));
  for (int turn = 0; turn < 12; turn++) {
    s.slow(1, turn % 2 == 0 ? 0 : kSickSync);
    CHECK_FALSE(s.returns_within(1, turn % 2 == 0 ? 10 * kSecond : 5 * kSecond));
  }
  s.finish();
}

TEST_CASE("slow disk: the node stays out across its own restart, and across that of the leader") {
  const bool node_restarts = GENERATE(true, false);
  CAPTURE(node_restarts);
  SlowDiskRun s({.parameters = kImpatient});
  s.slow(1);
  REQUIRE(s.leaves_within(1, kImpatientRelief));
  s.run.world.run_for(2 * kSecond);
  const sim::ProcessId victim = node_restarts ? s.node(1) : s.run.cluster.management()[0];
  s.run.world.kill(victim, false);
  s.run.world.start(victim);
  CHECK_FALSE(s.returns_within(1, 2 * kFirstReturn));
  CHECK_THAT(findings_of(s.run), Catch::Contains("node 1 is down because its disk is too slow"));
  s.check_commits_are_quick();
  s.finish();
}

TEST_CASE("slow disk: the leader of the metadata log leaves, too") {
  SlowDiskRun s({.groups = 2, .parameters = kImpatient});
  s.run.world.kill(s.run.cluster.management()[0], false);
  s.run.world.run_for(4 * kSecond);
  NodeId leader = 0;
  for (NodeId id = 1; id <= 4; id++) leader = s.run.cluster.data_node(id)->leader().leading() ? id : leader;
  REQUIRE(leader != 0);
  s.slow(leader);
  REQUIRE(s.leaves_within(leader, kImpatientRelief));
  s.check_commits_are_quick();
  CHECK_FALSE(s.returns_within(leader, kFirstReturn));
  CHECK_FALSE(s.run.cluster.data_node(leader)->leader().leading());
  s.slow(leader, 0);
  CHECK(s.returns_within(leader, kFirstReturn));
  s.finish();
}

TEST_CASE("slow disk: a reorganisation goes on without the node") {
  const NodeId sick = GENERATE(as<NodeId>(), 1, 3);
  CAPTURE(sick);
  SlowDiskRun s({.spares = 2, .parameters = kImpatient});
  const auto job = [&] { return s.run.cluster.newest()->running_job(); };
  REQUIRE(s.run.ask("ndb create nodegroup", {{"nodes", "3 4"}}).ok());
  s.slow(sick);
  REQUIRE(s.run.ask("ndb start reorg", {{"all", "1"}}).ok());
  const auto has_begun = [&] { return job() != nullptr && job()->phase >= meta::Phase::doubling; };
  REQUIRE(s.run.world.run_until(has_begun, kStartLimit));
  REQUIRE(s.run.ask("ndb set reorg", {{"paused", "1"}}).ok());
  REQUIRE(s.leaves_within(sick, kImpatientRelief));
  REQUIRE(s.run.ask("ndb set reorg", {{"paused", "0"}}).ok());
  CHECK(s.run.world.run_until([&] { return job() == nullptr; }, kRecoveryLimit));
  CHECK(holds_fragments(*s.run.cluster.newest(), 1));
  CHECK_FALSE(s.serves(sick));
  s.finish();
}

TEST_CASE("slow disk: a rolling restart passes the node, which leaves once its peer has been back for a while") {
  const Time head_start = GENERATE(as<Time>(), 0, 7) * kSecond;
  CAPTURE(head_start);
  SlowDiskRun s({.parameters = kImpatient});
  s.slow(2);
  s.run.world.run_for(head_start);
  for (const NodeId id : {NodeId{1}, NodeId{2}}) {
    s.restart(id);
    REQUIRE(s.returns_within(id, kRecoveryLimit));
  }
  CHECK(s.leaves_within(2, kImpatientRelief));
  s.finish();
}

TEST_CASE("slow disk: no durable commit is lost when all disks flap at random, among other faults", "[long]") {
  const std::uint64_t seed = GENERATE(range<std::uint64_t>(0, 12));
  CAPTURE(seed);
  const auto replicas = static_cast<std::uint32_t>(1 + (seed + 1) % 4);
  const auto workers = static_cast<std::uint8_t>(1 + seed % 3);
  SlowDiskRun s({.replicas = replicas, .workers = workers, .parameters = "SlowDiskTimeout=2000\n"}, true, 10 * seed);
  sim::NemesisOptions faults = s.run.cluster.nemesis_options();
  faults.intensity = 0.2;
  faults.crowd = nullptr;  // after a restart of the cluster, the clerk could not learn every outcome
  s.run.nemesis = std::make_unique<sim::Nemesis>(s.run.world, seed, faults);
  s.run.nemesis->begin();
  for (int turn = 0; turn < 20; turn++) {
    const auto id = static_cast<NodeId>(s.run.prng.between(1, replicas));
    s.slow(id, s.run.prng.chance(0.5) ? kSickSync : 0, static_cast<std::uint32_t>(s.run.prng.next()));
    s.run.world.run_for(static_cast<Time>(s.run.prng.between(200, 8000)) * kMillisecond);
  }
  s.run.nemesis->calm();
  for (NodeId id = 1; id <= static_cast<NodeId>(replicas); id++) s.slow(id, 0);
  for (NodeId id = 1; id <= static_cast<NodeId>(replicas); id++) CHECK(s.returns_within(id, 400 * kSecond));
  s.finish(true);
}
