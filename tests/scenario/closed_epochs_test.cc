// Snapshots that one node names, and what statements cost as a cluster grows.
#include <numeric>

#include "blocking_client.h"
#include "probe_hits.h"
#include "sim/front_end.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

struct NamingCluster : TwoApplications {
  static constexpr std::int64_t kRows = 96;

  explicit NamingCluster(const sim::ClusterSettings& settings) : TwoApplications(settings) {
    REQUIRE(a("CREATE TABLE t (id INT PRIMARY KEY, n INT)").empty());
    table = *a.cluster->table("t");
    REQUIRE(b.cluster->table("t").ok());
    client::Transaction x = a.cluster->begin();
    for (std::int64_t id = 0; id < kRows; id++) REQUIRE(!x.add(wire::Op::insert, table, key(id), image(id, 0)));
    REQUIRE(!x.commit(true));
    run.world.run_for(2 * kSecond);
  }
  std::string image(std::int64_t id, std::int64_t n) const { return image_of(table, {id + 1, n}); }
  std::string key(std::int64_t id) const {
    store::KeyBuffer buffer;
    return std::string(table.shape().key_of(image(id, 0), buffer));
  }
  void write(std::int64_t id, std::int64_t n, bool durable = true) {
    client::Transaction x = b.cluster->begin();
    REQUIRE(!x.add(wire::Op::write, table, key(id), image(id, n)));
    REQUIRE(!x.commit(durable));
  }
  std::int64_t read(client::Snapshot& snapshot, std::int64_t id) const {
    std::string found;
    REQUIRE(snapshot.read_key(table, key(id), &found).ok());
    return table.shape().get(found, 1).i;
  }
  std::int64_t read(std::int64_t id) {
    client::Snapshot snapshot = a.cluster->snapshot_on_demand();
    return read(snapshot, id);
  }
  // Until a node has named so many snapshots.
  void warm_up(std::uint64_t count = kRows) {
    const std::uint64_t enough = hits_of("txn.snapshot_is_named") + count;
    for (std::int64_t i = 0; i < 2000 && hits_of("txn.snapshot_is_named") < enough; i++) read(i % kRows);
    REQUIRE(hits_of("txn.snapshot_is_named") >= enough);
  }
  // For each data node, the messages that it sends or gets, without those of heartbeats and the metadata log.
  std::vector<double> messages_for_each(std::int64_t statements, const std::function<void(std::int64_t)>& statement) {
    const std::vector<sim::ProcessId>& nodes = run.cluster.data();
    std::vector<double> counts(nodes.size());
    run.world.network().on_send = [&](sim::ProcessId from, sim::ProcessId to, std::uint16_t number) {
      const auto type = static_cast<wire::Type>(number);
      const bool is_of_rows = type >= wire::Type::execute && type < wire::Type::move_rows;
      if (!is_of_rows && type != wire::Type::peer_progress) return;
      for (std::size_t i = 0; i < nodes.size(); i++) counts[i] += nodes[i] == from || nodes[i] == to ? 1 : 0;
    };
    for (std::int64_t i = 0; i < statements; i++) statement(i % kRows);
    run.world.network().on_send = nullptr;
    for (double& count : counts) count /= static_cast<double>(statements);
    return counts;
  }
  client::Table table;
};

// Writes 7 to one row after the other, durably, without waiting for the answers.
struct PatientWriter : sim::Actor {
  explicit PatientWriter(const NamingCluster& c) : cluster(c) {}
  Time act(Time now, client::ClientMachine& m) override {
    for (; sent < wanted && m.catalog(); sent++) {
      const client::Handle h = m.open();
      const std::string key = cluster.key(sent);
      m.add(h, wire::Op::write, cluster.table.id(), cluster.table.shape().hash(key), key, cluster.image(sent, 7));
      m.send(h, wire::kCommit | wire::kDurable);
    }
    return now + kMillisecond;
  }
  void answered(Time, const client::RequestResult&, client::ClientMachine&) override { answers++; }
  void lost() override {}

  const NamingCluster& cluster;
  std::int64_t wanted = 0, sent = 0, answers = 0;
};

double total_of(const std::vector<double>& counts) { return std::accumulate(counts.begin(), counts.end(), 0.0); }

TEST_CASE("closed epochs: the messages of a read do not grow with the cluster, and no node has more of the rounds") {
  const std::uint32_t nodes = GENERATE(2u, 8u, 48u);
  CAPTURE(nodes);
  NamingCluster c({.groups = nodes / 2});
  c.warm_up();
  // A read, its name and their answers; a list now and then; and four closures a second.
  const auto reads = c.messages_for_each(4 * c.kRows, [&](std::int64_t id) { c.read(id); });
  CHECK(total_of(reads) <= 5.5 + 0.06 * nodes);

  // Each node takes part in five messages of a round, and so does the hub for each of them.
  const auto writes = c.messages_for_each(2 * c.kRows, [&](std::int64_t id) { c.write(id, 1); });
  CHECK(total_of(writes) <= 12 + 10 * nodes);
  CHECK(std::ranges::max(writes) <= 1.25 * total_of(writes) / nodes);
}

TEST_CASE("closed epochs: a snapshot has each commit, whether the last ones were durable or not") {
  NamingCluster c({.groups = GENERATE(1u, 3u), .workers = GENERATE(std::uint8_t{1}, std::uint8_t{2})});
  for (std::int64_t n = 1; n <= 6; n++) {
    c.warm_up(5);
    c.write(n, n, n % 2 == 0);
    CHECK(c.read(n) == n);
  }
}

TEST_CASE("closed epochs: snapshots and reads by key do not wait for a disk that hangs") {
  NamingCluster c({.groups = GENERATE(1u, 3u)});
  c.warm_up();
  for (const sim::ProcessId p : c.run.cluster.data()) c.run.cluster.hang_disks(p, sim::Cluster::kAllDisks);
  PatientWriter writer(c);
  c.run.world.start(c.run.cluster.add_client(writer, kClientLimit));
  for (std::int64_t id = 0; id < 10; id++) {
    writer.wanted++;
    c.warm_up(10);
    const Time began = c.run.world.now();
    const std::uint64_t named = hits_of("txn.snapshot_is_named");
    std::string image;
    REQUIRE(c.b.cluster->read_settled(c.table, c.key(id), &image).ok());
    CHECK(c.table.shape().get(image, 1).i == 7);
    CHECK(c.read(id) == 7);
    CHECK(c.run.world.now() - began < 20 * kMillisecond);
    CHECK(hits_of("txn.snapshot_is_named") > named);
  }
  CHECK(writer.answers == 0);
}

TEST_CASE("closed epochs: a named snapshot outlives its node, and keeps only its own versions") {
  const NodeId victim = GENERATE(NodeId{0}, NodeId{1}, NodeId{2});
  NamingCluster c({.groups = 1});
  c.warm_up();
  std::vector<client::Snapshot> snapshots;
  for (std::int64_t id = 0; id < 8; id++) c.read(snapshots.emplace_back(c.a.cluster->snapshot_on_demand()), id);
  if (victim != 0) c.run.world.kill(c.run.cluster.data()[victim - 1u], false);
  const auto kept_bytes = [&] {
    return c.run.cluster.data_node(victim == 1 ? 2 : 1)->worker(0).replicas().versions().used_bytes();
  };
  c.write(0, 1);
  c.run.world.run_for(2 * limits::kHoldLasts);
  const std::uint64_t for_one_row = kept_bytes();
  CHECK(for_one_row > 0);
  for (std::int64_t n = 2; n < 200; n++) {
    c.write(0, n);
    CHECK(c.read(0) == n);
  }
  c.run.world.run_for(2 * kSecond);
  CHECK(kept_bytes() == for_one_row);
  for (client::Snapshot& snapshot : snapshots) CHECK(c.read(snapshot, 0) == 0);
  snapshots.clear();
  c.run.world.run_for(kSecond);
  CHECK(kept_bytes() == 0);
}

TEST_CASE("closed epochs: the epochs of a lost node do not crowd out an older snapshot") {
  NamingCluster c({.groups = 1, .slice_rows = 8});  // with little room for old versions
  c.write(0, 1);
  client::Snapshot older = c.a.cluster->snapshot_on_demand();
  c.read(older, 0);
  c.warm_up(500);
  c.run.world.kill(c.run.cluster.data()[1], false);
  for (std::int64_t n = 2; n < 1000; n++) c.write(0, n);
  CHECK(c.read(older, 0) == 1);
}

TEST_CASE("closed epochs: the nodes fall silent when the snapshots have ended") {
  NamingCluster c({.groups = GENERATE(1u, 3u)});
  c.warm_up();
  c.run.world.run_for(2 * kSecond);
  CHECK(total_of(c.messages_for_each(1, [&](std::int64_t) { c.run.world.run_for(5 * kSecond); })) == 0);
}

}  // namespace
