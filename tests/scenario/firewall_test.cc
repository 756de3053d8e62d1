// Read leases: a firewall that resets connections causes no stale read, and a late heartbeat fails no request.
#include <array>
#include <catch2/catch.hpp>

#include "sim/application.h"
#include "wire/read_lease.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

constexpr std::uint64_t kWatchedRows = 16;
using Values = std::array<std::uint64_t, kWatchedRows>;

// Has one request under way for each row. A writer counts the row up. A reader must see what was acknowledged before
// it asked.
class Watcher : public sim::Actor {
 public:
  Watcher(ClusterRun& run, Values& acknowledged, wire::Op op) : run_(run), acknowledged_(acknowledged), op_(op) {}
  std::uint64_t done = 0, stale = 0, failed = 0;
  Time longest = 0;  // of the requests that have ended

  Time act(Time now, client::ClientMachine& m) override {
    if (!m.catalog() || m.catalog()->table(run_.table.id()) == nullptr) return now + kPause;
    if (now < next_) return next_;
    for (std::uint64_t row = 0; row < kWatchedRows; row++) {
      if (!requests_[row].is_open) begin(row, m);
    }
    return next_ = now + kPause;
  }
  void answered(Time, const client::RequestResult& r, client::ClientMachine& m) override {
    Request& request = requests_[r.tag];
    request.is_open = false;
    longest = std::max(longest, run_.world.now() - request.began);
    if (r.state != wire::TxnState::committed) {
      failed++;
    } else if (op_ == wire::Op::write) {
      acknowledged_[r.tag] = request.value;
      done++;
    } else if (r.answered) {
      stale += value_in(r) < request.value ? 1 : 0;
      done++;
    }
    m.release(r.handle);
  }
  void lost() override {}
  [[nodiscard]] bool has_none_older_than(Time age) const {
    return std::ranges::all_of(requests_, [&](const Request& r) { return run_.world.now() - r.began < age; });
  }

 private:
  static constexpr Time kPause = 10 * kMillisecond;
  struct Request {
    bool is_open = false;
    Time began = 0;
    std::uint64_t value = 0;  // that it writes, or has to see at least
  };

  void begin(std::uint64_t row, client::ClientMachine& m) {
    const client::Handle h = m.open(row);
    const bool writes = op_ == wire::Op::write;
    requests_[row] = {.is_open = true, .began = run_.world.now(), .value = writes ? ++count_ : acknowledged_[row]};
    if (writes) {
      run_.table.put(m, h, op_, row, count_);
    } else {
      run_.table.add(m, h, op_, row);
    }
    m.send(h, wire::kCommit);
  }
  [[nodiscard]] std::uint64_t value_in(const client::RequestResult& r) const {
    client::ResultReader results(r);
    Error error = Error::ok;
    Bytes image;
    REQUIRE(results.next(&error, &image));
    return error == Error::ok ? run_.table.value_of(image) : 0;
  }

  ClusterRun& run_;
  Values& acknowledged_;
  const wire::Op op_;
  std::array<Request, kWatchedRows> requests_{};
  std::uint64_t count_ = 0;
  Time next_ = 0;
};

// A cluster with the default lease of six seconds, a writer and a reader.
struct Watched {
  ClusterRun run;
  Values acknowledged{};
  Watcher writer{run, acknowledged, wire::Op::write};
  Watcher reader;
  sim::ProcessId writing = 0, reading = 0;
  std::string log;

  static sim::ClusterSettings with_default_lease(sim::ClusterSettings settings) {
    settings.parameters = "HeartbeatIntervalDbDb=1500\n";
    return settings;
  }
  explicit Watched(const sim::ClusterSettings& settings, wire::Op read = wire::Op::read)
      : run(1, with_default_lease(settings)), reader(run, acknowledged, read) {
    REQUIRE(run.begin());
    run.world.on_log = [this](sim::ProcessId, env::Severity, const std::string& text) { log += text + "\n"; };
    writing = run.cluster.add_client(writer, kClientLimit);
    reading = run.cluster.add_client(reader, kClientLimit);
    run.world.start(writing);
    run.world.run_for(500 * kMillisecond);
    run.world.start(reading);
    run.world.run_for(1500 * kMillisecond);
    REQUIRE(reader.done > 100);
    writer.longest = 0;
    reader.longest = 0;
  }
  [[nodiscard]] sim::ProcessId node(NodeId id) const { return run.cluster.data()[id - 1U]; }
  [[nodiscard]] std::vector<sim::ProcessId> servers_but(sim::ProcessId one) const {
    std::vector<sim::ProcessId> all = run.cluster.management();
    all.insert(all.end(), run.cluster.data().begin(), run.cluster.data().end());
    std::erase(all, one);
    return all;
  }
  [[nodiscard]] NodeId leading_node() const {
    const auto last = static_cast<NodeId>(run.cluster.data_nodes());
    for (NodeId id = 1; id <= last; id++) {
      if (run.cluster.data_node(id)->member().leading()) return id;
    }
    return 0;
  }
  // The reader is on the node's side, and the writer on the other one.
  void reject(NodeId id, const std::vector<sim::ProcessId>& servers) {
    sim::Network& network = run.world.network();
    for (const sim::ProcessId server : servers_but(node(id))) network.reject(reading, server);
    network.reject(writing, node(id));
    for (const sim::ProcessId server : servers) network.reject(node(id), server);
  }
  void check_failover(NodeId id, Time limit) {
    run.world.run_for(3 * kSecond);
    CHECK_THAT(log, Catch::Contains(fmt::format("declaring node {} dead: its port refuses", id)));
    CHECK(writer.has_none_older_than(100 * kMillisecond));
    CHECK(writer.longest < limit);
    CHECK(run.world.failure() == "");
  }
  void check_nothing_failed() {
    CHECK_THAT(log, !Catch::Contains("declaring node"));
    CHECK(reader.has_none_older_than(100 * kMillisecond));
    CHECK(writer.has_none_older_than(100 * kMillisecond));
    CHECK(reader.failed + writer.failed + reader.stale == 0);
    CHECK(run.world.failure() == "");
  }
};

sim::ClusterSettings any_node_group() {
  const auto [replicas, workers] = GENERATE(std::pair(2U, 1), std::pair(3U, 1), std::pair(2U, 2));
  return {.replicas = replicas, .workers = static_cast<std::uint8_t>(workers), .worker_links = workers > 1};
}

}  // namespace

TEST_CASE("firewall: a node that all servers take for dead gives no stale read") {
  Watched w(any_node_group(), GENERATE(wire::Op::read, wire::Op::read_shared));
  w.reject(1, w.servers_but(w.node(1)));
  w.check_failover(1, 400 * kMillisecond);
  CHECK(w.reader.stale == 0);
}

TEST_CASE("firewall: nor does a node whose peers renew its read lease until the verdict") {
  Watched w(any_node_group());
  w.reject(1, w.run.cluster.management());
  w.check_failover(1, 700 * kMillisecond);
  CHECK(w.reader.stale == 0);
}

TEST_CASE("firewall: nor does a node that leads, and so renews its own") {
  Watched w({.groups = 2});
  w.run.world.kill(w.run.cluster.management()[0], false);
  w.run.world.run_for(3 * kSecond);
  const NodeId leader = w.leading_node();
  REQUIRE(leader != 0);
  w.reject(leader, w.servers_but(w.node(leader)));
  w.check_failover(leader, 1600 * kMillisecond);
  CHECK(w.reader.stale == 0);
}

TEST_CASE("firewall: reads are stale below the level of read leases, and current from the upgrade on") {
  const bool is_upgraded = GENERATE(false, true);
  Watched w({.first_level = wire::kLevelWithReadLeases - 1});
  if (is_upgraded) {
    REQUIRE(w.run.ask("ndb upgrade", {}).ok());
    w.run.world.run_for(20 * kMillisecond);
    CHECK(w.reader.longest < 50 * kMillisecond);
  }
  w.reject(1, w.servers_but(w.node(1)));
  w.check_failover(1, 400 * kMillisecond);
  CHECK((w.reader.stale == 0) == is_upgraded);
}

TEST_CASE("read leases: nothing waits while the leader hangs") {
  Watched w({.management = GENERATE(1U, 3U), .replicas = GENERATE(1U, 2U)});
  for (const sim::ProcessId server : w.run.cluster.management()) w.run.world.pause(server);
  w.run.world.run_for(3 * kSecond);
  for (const sim::ProcessId server : w.run.cluster.management()) w.run.world.resume(server);
  w.run.world.run_for(kSecond);
  CHECK(w.reader.longest < 50 * kMillisecond);
  w.check_nothing_failed();
}

TEST_CASE("read leases: requests wait while nobody answers the node, and none fails") {
  Watched w(any_node_group());
  Application sql(w.run);
  REQUIRE(sql("SELECT count(*) FROM t") == "16 ");
  const std::string statements = GENERATE(as<std::string>{}, "SELECT count(*) FROM t",
                                          "BEGIN; SELECT count(*) FROM t WHERE id < 99 FOR UPDATE; COMMIT");
  for (const sim::ProcessId server : w.servers_but(w.node(1))) {
    REQUIRE(w.run.world.network().hang_link(server, w.node(1), sim::Network::Between::machines, kSecond, false));
  }
  w.run.world.run_for(400 * kMillisecond);
  CHECK(sql(statements) == "16 ");
  w.run.world.run_for(2 * kSecond);
  CHECK(w.reader.longest > 500 * kMillisecond);
  w.check_nothing_failed();
}

TEST_CASE("read leases: requests are served even if every answer takes longer than the lease") {
  Watched w({});
  sim::NetworkSettings& network = w.run.world.network().settings;
  const sim::NetworkSettings usual = network;
  network.delay_least = 140 * kMillisecond;
  network.delay_most = 141 * kMillisecond;
  w.run.world.run_for(4 * kSecond);
  CHECK(w.reader.has_none_older_than(kSecond));
  network = usual;
  w.run.world.run_for(2 * kSecond);
  w.check_nothing_failed();
}

TEST_CASE("read leases: they cost no message while the leader answers") {
  Watched w({});
  std::uint64_t requests = 0;
  w.run.world.network().on_send = [&](sim::ProcessId, sim::ProcessId, std::uint16_t type) {
    requests += static_cast<wire::Type>(type) == wire::ReadLeaseRequest::kType ? 1 : 0;
  };
  w.run.world.run_for(2 * kSecond);
  CHECK(requests == 0);
  w.run.world.pause(w.run.cluster.management()[0]);
  w.run.world.run_for(300 * kMillisecond);
  CHECK(requests > 0);
  w.run.world.network().on_send = nullptr;
}
