// Links between the workers of data nodes: what they carry, and what the loss of one costs.
#include <catch2/catch.hpp>

#include "sim/keeper.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

// Data nodes with several workers, and a client that writes all the time, often to several fragments at once.
struct LinkedWorkers {
  ClusterRun run;
  Rows rows{run};
  Keeper keeper{rows, 1, 1, 200, 8, kMillisecond};

  explicit LinkedWorkers(const sim::ClusterSettings& settings) : run(1, settings) {
    REQUIRE(run.begin());
    run.world.start(run.cluster.add_client(keeper, kClientLimit));
  }
  const node::Node& node(NodeId id) const { return *run.cluster.data_node(id); }
  sim::ProcessId process(NodeId id) const { return run.cluster.data()[id - 1u]; }
  // Waits until the nodes, from 1 on, use so many links, and until earlier messages have arrived.
  bool have_links(const std::vector<std::size_t>& wanted) {
    const auto reached = [&] {
      for (std::size_t i = 0; i < wanted.size(); i++) {
        if (node(static_cast<NodeId>(i + 1)).worker_links() != wanted[i]) return false;
      }
      return true;
    };
    if (!run.world.run_until(reached, 10 * kSecond)) return false;
    run.world.run_for(100 * kMillisecond);
    return reached();
  }
  // The messages that the thread of node 1 passes on during 200 more writes.
  std::uint64_t relayed_by_writes() {
    const std::uint64_t relayed = node(1).relayed_messages(), acked = rows.acked;
    REQUIRE(run.world.run_until([&] { return rows.acked >= acked + 200; }, 10 * kSecond));
    return node(1).relayed_messages() - relayed;
  }
  void finish() {
    run.calm([&] { return keeper.is_idle(); });
    check_rows(run, rows);
    CHECK(run.world.failure() == "");
  }
};

}  // namespace

TEST_CASE("streams and commits bypass the threads of nodes whose workers have links") {
  const bool threads = GENERATE(false, true);
  LinkedWorkers c({.groups = 2, .workers = 2, .worker_links = threads, .diskless = true});
  REQUIRE(c.have_links(std::vector<std::size_t>(4, threads ? 3 * 4 : 0)));
  CHECK((c.relayed_by_writes() == 0) == threads);
  c.finish();
}

TEST_CASE("nodes may differ in their workers and threads") {
  LinkedWorkers c({.groups = 2, .workers = 3, .worker_links = true, .uneven = true, .diskless = true});
  REQUIRE(c.have_links({6 + 6, 6 + 4, 0, 6 + 4}));  // 3 workers, 2, 3 in one thread, 2
  CHECK(c.relayed_by_writes() > 0);                 // from node 3
  c.finish();
}

TEST_CASE("with many workers, only those that share fragments are linked") {
  LinkedWorkers c({.workers = 24, .worker_links = true, .diskless = true});
  REQUIRE(c.have_links({24, 24}));
  std::uint64_t replication = 0, commits = 0;
  c.run.world.network().on_send = [&](auto, auto to, std::uint16_t number) {
    const auto type = static_cast<wire::Type>(number);
    if (to != c.process(1) || type < wire::Type::branch_execute) return;
    (type < wire::Type::stream ? commits : replication)++;
  };
  const std::uint64_t relayed = c.relayed_by_writes();
  CHECK(relayed > 0);
  CHECK(relayed < commits + replication / 10);  // some were under way when the counting began
  CHECK(c.run.world.failure() == "");
}

TEST_CASE("a workers' link that breaks or hangs fails no transaction, and is replaced") {
  const bool hangs = GENERATE(false, true);
  LinkedWorkers c({.workers = 2, .worker_links = true, .lock_wait_ms = 5000, .diskless = true});
  sim::Network& network = c.run.world.network();
  const View view = c.run.cluster.newest()->view;
  std::uint64_t resumes = 0;
  for (int round = 0; round < 3; round++) {
    REQUIRE(c.have_links({4, 4}));
    CHECK(c.relayed_by_writes() == 0);
    network.on_send = [&](auto, auto, std::uint16_t type) {
      resumes += static_cast<wire::Type>(type) == wire::Type::stream_resume ? 1 : 0;
    };
    const auto ends = sim::Network::Between::parts;
    REQUIRE((hangs ? network.hang_link(c.process(1), c.process(2), ends, 3600 * kSecond, round == 0)
                   : network.break_link(c.process(1), c.process(2), ends)));
    REQUIRE(c.run.world.run_until([&] { return c.node(1).worker_links() == 3; }, 2 * limits::kWorkerLinkPatience));
  }
  REQUIRE(c.have_links({4, 4}));
  CHECK(resumes == 0);
  CHECK(c.rows.unknown == 0);
  CHECK(c.run.cluster.newest()->view == view);
  c.finish();
}

TEST_CASE("workers' links end with the link of their nodes, and return with it") {
  LinkedWorkers c({.workers = 2, .worker_links = true, .diskless = true});
  REQUIRE(c.have_links({4, 4}));
  REQUIRE(c.run.world.network().break_link(c.process(1), c.process(2), sim::Network::Between::machines));
  REQUIRE(c.run.world.run_until([&] { return c.node(1).worker_links() < 4; }, kSecond));
  REQUIRE(c.have_links({4, 4}));
  CHECK(c.relayed_by_writes() == 0);
  c.finish();
}
