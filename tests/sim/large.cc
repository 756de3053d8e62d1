// The workload `large`: clusters of 12 to 48 data nodes, now and then of 144, the most there can be. They start, idle,
// lose nodes, get one more node group and spread a table over all of them, while clients write. Law: rows are whole
// (I8), the traffic of an idle cluster grows with its nodes and not with their square, and a dead node is missed as
// soon as in a small cluster.
#include <algorithm>

#include "keeper.h"

namespace ndb::simtest {
namespace {

constexpr std::uint64_t kIdleMessagesMax = 500;  // a second, for each process
constexpr Time kMissedWithin = 2 * kSecond;

sim::ClusterSettings large_cluster(std::uint64_t seed) {
  Prng prng(seed ^ 0x6c61726765u);
  sim::ClusterSettings s = sim::ClusterSettings::draw(prng);
  const std::uint32_t nodes = data_nodes_wanted != 0 ? data_nodes_wanted
                              : prng.chance(0.1)     ? limits::kDataNodeIdMax
                                                     : static_cast<std::uint32_t>(prng.between(12, 48));
  if (s.replicas == 1) s.replicas = 2;
  s.spares = s.replicas;
  const std::uint32_t room = limits::kDataNodeIdMax - (ReplicaChanger::drawn_for(seed) ? 1 : 0);  // it adds a spare
  s.groups = std::min(nodes, room) / s.replicas - 1;
  s.workers = 1;
  s.worker_links = false;
  s.diskless = nodes > 48 || prng.chance(0.5);
  s.epoch_ms = std::max(s.epoch_ms, 500u);
  return s;
}

struct Large {
  ClusterRun run;
  Rows rows;
  std::string note;

  explicit Large(std::uint64_t seed) : run(seed, large_cluster(seed)), rows(run) {}

  // What all processes say to each other while nothing happens.
  void idle() {
    run.world.run_for(kSecond);
    std::uint64_t messages = 0;
    run.world.network().on_send = [&](sim::ProcessId, sim::ProcessId, std::uint16_t) { messages++; };
    run.world.network().bytes_sent = 0;
    run.world.run_for(2 * kSecond);
    run.world.network().on_send = nullptr;
    const std::uint64_t processes = run.cluster.data_nodes() + run.cluster.settings().management;
    note += std::to_string(messages / 2) + " messages and " + std::to_string(run.world.network().bytes_sent / 2) +
            " bytes a second when idle, ";
    if (messages / 2 > kIdleMessagesMax * processes) {
      run.world.fail(std::to_string(processes) + " idle processes send " + std::to_string(messages / 2) +
                     " messages a second");
    }
  }
  // One that leaves its group with others, or alone with its files.
  void lose_a_node() {
    if (run.world.failed()) return;
    const auto id = static_cast<NodeId>(1 + run.prng.below(run.cluster.settings().groups));
    const Time before = run.world.now();
    run.world.kill(run.cluster.data()[id - 1u], true);
    const bool missed = run.world.run_until(
        [&] { return run.cluster.newest()->node(id)->state == meta::NodeState::down; }, kMissedWithin);
    if (!missed) run.world.fail("node " + std::to_string(id) + " is dead and nobody says so");
    note += "a dead node missed after " + std::to_string((run.world.now() - before) / kMillisecond) + " ms";
    run.world.start(run.cluster.data()[id - 1u]);
  }
  void grow() {
    const sim::ClusterSettings& s = run.cluster.settings();
    std::string nodes;
    for (std::uint32_t i = 0; i < s.replicas; i++)
      nodes += (i != 0 ? " " : "") + std::to_string(s.groups * s.replicas + i + 1);
    order("ndb create nodegroup", {{"nodes", nodes}});
    order("ndb start reorg", {{"table", "t"}});
    if (!run.world.run_until([&] { return run.cluster.newest()->running_job() == nullptr; }, kRecoveryLimit))
      run.world.fail("the reorganisation does not end");
  }
  void order(const std::string& command, std::vector<std::pair<std::string, std::string>> keys) {
    if (run.world.failed()) return;
    const text::Answer r = run.ask(command, std::move(keys));
    if (!run.world.failed() && !r.ok()) run.world.fail(command + ": " + r.value("result"));
  }
};

}  // namespace

Verdict run_large(std::uint64_t seed) {
  Large large(seed);
  ClusterRun& run = large.run;
  Keeper keeper(large.rows, run.prng.next(), 1, 400, 4, 5 * kMillisecond);
  if (run.begin()) {
    large.idle();
    run.world.start(run.cluster.add_client(keeper, kClientLimit));
    run.world.run_for(300 * kMillisecond);
    large.lose_a_node();
    run.cluster.await_health(kRecoveryLimit);
    large.grow();
    if (ReplicaChanger::drawn_for(seed)) {
      run.changer.begin();
      run.world.run_for(kSecond);
    }
    run.calm([&] { return keeper.is_idle(); });
    check_rows(run, large.rows);
  }
  return run.verdict(std::to_string(run.cluster.data_nodes()) + " data nodes, " + large.note);
}

}  // namespace ndb::simtest
