// Clients that hang, and clients that only look as if they did.
#include "blocking_client.h"
#include "client/reads/snapshot.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

constexpr Time kInterval = 200 * kMillisecond;
constexpr Time kClientLease = 4 * kInterval;
constexpr std::uint64_t kRows = 12;  // some at every worker

sim::ClusterSettings each_shape() {
  const int shape = GENERATE(0, 1, 2);
  return {.workers = static_cast<std::uint8_t>(shape == 0 ? 1 : 2),
          .worker_links = shape == 2,
          .lock_wait_ms = 50,
          .diskless = true,
          .client_interval_ms = kInterval / kMillisecond,
          .parameters = "HeartbeatIntervalDbDb=5000\n"};  // a stalled node stays in the cluster
}

// The holder has changed each row in an open transaction of its own.
struct Held {
  explicit Held(bool leased = true) : run(1, each_shape()), holder(TwoApplications::started(run), leased), other(run) {
    REQUIRE(holder("CREATE TABLE t (k BIGINT UNSIGNED PRIMARY KEY, n INT)").empty());
    for (std::uint64_t k = 0; k < kRows; k++) REQUIRE(holder(fmt::format("INSERT INTO t VALUES ({}, 0)", k)).empty());
    table = *holder.cluster->table("t");
    REQUIRE(other("SELECT sum(n) FROM t") == "0 ");
    hold();
  }
  void hold() {
    open.clear();
    for (std::uint64_t k = 0; k < kRows; k++) {
      client::Transaction& x = open.emplace_back(holder.cluster->begin());
      REQUIRE_FALSE(x.update(table, {{client::Value::of_uint(k)}}, {{{1, client::Value::of_int(1)}}}));
      REQUIRE_FALSE(x.execute());
    }
  }
  std::uint64_t locked() {
    std::uint64_t rows = 0;
    std::string image;
    client::Transaction x = other.cluster->begin();
    for (std::uint64_t k = 0; k < kRows; k++) {
      const auto found = x.read(table, {{client::Value::of_uint(k)}}, &image, client::Lock::shared, client::Wait::skip);
      REQUIRE(found);
      rows += *found ? 0U : 1U;
    }
    REQUIRE_FALSE(x.commit());
    return rows;
  }
  std::size_t snapshots() const {
    std::size_t n = 0;
    for (NodeId id = 1; id <= 2; id++) {
      const node::Node& node = *run.cluster.data_node(id);
      for (std::size_t w = 0; w < node.workers(); w++) n += node.worker(w).replicas().versions().snapshots().size();
    }
    return n;
  }
  void all_commit() {
    for (client::Transaction& x : open) CHECK(x.commit().error == Error::ok);
    CHECK(other("SELECT sum(n) FROM t") == "12 ");
    CHECK(run.world.failure().empty());
  }

  ClusterRun run;
  Application holder, other;
  client::Table table;
  std::vector<client::Transaction> open;
};

}  // namespace

TEST_CASE("client lease: a frozen client loses its locks and snapshots, cannot commit, and works again") {
  Held h;
  auto snapshot = h.holder.cluster->snapshot();
  REQUIRE(snapshot);
  h.run.world.pause(h.holder.process);
  h.run.world.run_for(kClientLease / 2);
  CHECK(h.locked() == kRows);
  CHECK(h.snapshots() > 0);
  h.run.world.run_for(kClientLease / 2 + kInterval);
  CHECK(h.locked() == 0);
  h.run.world.run_for(limits::kHoldLasts + 2 * limits::kHoldRenewal);  // it might be turning to another keeper
  CHECK(h.snapshots() == 0);

  h.run.world.resume(h.holder.process);
  for (client::Transaction& x : h.open) CHECK(x.commit().error == Error::lease_expired);
  CHECK(snapshot->count(h.table).error() == Error::snapshot_interrupted);
  CHECK(h.other("SELECT sum(n) FROM t") == "0 ");
  h.hold();
  h.all_commit();
}

TEST_CASE("client lease: a commit that the network delivers after the lease has no effect") {
  Held h;
  for (const sim::ProcessId node : h.run.cluster.data()) h.run.world.network().cut(h.holder.process, node);
  h.run.world.after(2 * kClientLease, [&] { h.run.world.network().heal_all(); });
  for (client::Transaction& x : h.open) CHECK(x.commit().error == Error::node_failure);
  CHECK(h.locked() == 0);
  CHECK(h.other("SELECT sum(n) FROM t") == "0 ");
}

TEST_CASE("client lease: an idle client keeps its transactions") {
  Held h;
  h.run.world.run_for(4 * kClientLease);
  h.all_commit();
}

TEST_CASE("client lease: a client that sends no heartbeats may be silent for any time") {
  Held h(false);
  h.run.world.pause(h.holder.process);
  h.run.world.run_for(5 * wire::kClientIntervalDefault);
  h.run.world.resume(h.holder.process);
  h.all_commit();
}

TEST_CASE("client lease: the time for which a node stands still does not count") {
  Held h;
  h.run.world.pause(h.run.cluster.data()[0]);
  h.run.world.run_for(3 * kClientLease);
  h.run.world.resume(h.run.cluster.data()[0]);
  h.run.world.run_for(kClientLease);
  h.all_commit();
}
