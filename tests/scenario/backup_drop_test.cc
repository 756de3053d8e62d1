// A table is copied and dropped while a slow disk holds up the end of a backup.
#include <catch2/catch.hpp>
#include <deque>

#include "feed/backup_reader.h"
#include "sim/cluster_run.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

// Writes one row of `t`, which stands for the copy.
class Copier : public sim::Actor {
 public:
  explicit Copier(ClusterRun& run) : run_(run) {}
  bool done = false;

  Time act(Time now, client::ClientMachine& m) override {
    if (m.catalog() && m.catalog()->table(run_.table.id()) && !std::exchange(sent_, true)) {
      const client::Handle h = m.open();
      run_.table.put(m, h, wire::Op::write, 1, 1);
      m.send(h, wire::kCommit);
    }
    return now + 10 * kMillisecond;
  }
  void answered(Time, const client::RequestResult& r, client::ClientMachine& m) override {
    sent_ = done = r.state == wire::TxnState::committed;
    m.release(r.handle);
  }
  void lost() override { sent_ = done; }

 private:
  ClusterRun& run_;
  bool sent_ = false;
};

void stall_backups(const sim::Cluster& cluster, bool stalled) {
  for (NodeId id = 1; id <= static_cast<NodeId>(cluster.data_nodes()); id++) {
    const node::Node& n = *cluster.data_node(id);
    for (std::size_t w = 0; w < n.workers(); w++)
      dynamic_cast<sim::MemoryBackups&>(*n.worker(w).backup().files()).stall(stalled);
  }
}

}  // namespace

TEST_CASE("a backup has a table that is dropped in its last moments, or the copy that was made before") {
  const std::uint32_t seed = GENERATE(range(0u, 8u));
  CAPTURE(seed);
  const bool hangs = seed % 2 == 1;  // for longer than a DROP waits
  ClusterRun run(seed, {.groups = 1 + seed / 2 % 2, .workers = static_cast<std::uint8_t>(1 + seed / 4)});
  REQUIRE((run.begin() && run.create_table("u")));
  const TableId original = run.cluster.newest()->table("u")->id;
  REQUIRE(run.table.find(*run.cluster.newest(), "t"));
  const auto backup = [&] { return run.cluster.newest()->backup_jobs.at(1); };
  REQUIRE(run.ask("ndb start backup", {}).ok());
  REQUIRE(run.world.run_until([&] { return backup().state == meta::BackupState::closing; }, 30 * kSecond));
  stall_backups(run.cluster, true);
  REQUIRE(run.world.run_until([&] { return run.cluster.newest()->durable_epoch > backup().epoch; }, 30 * kSecond));
  Copier copier(run);
  run.world.start(run.cluster.add_client(copier, kClientLimit));
  REQUIRE(run.world.run_until([&] { return copier.done; }, 30 * kSecond));

  sim::Order drop;
  drop.command = "ndb drop table";
  drop.keys = {{"name", "u"}};
  run.cluster.op().order(std::move(drop));
  const auto gone = [&] { return run.cluster.newest()->table(original) == nullptr; };
  CHECK(run.world.run_until(gone, (hangs ? 30 : 3) * kSecond) == hangs);
  stall_backups(run.cluster, false);
  REQUIRE(run.world.run_until([&] { return gone() && !backup().running(); }, 30 * kSecond));
  REQUIRE(backup().state == meta::BackupState::done);
  CHECK(backup().attempt == (hangs ? 2 : 1));

  std::deque<feed::MemoryPart> parts;
  feed::BackupReader reader;
  for (const auto& [path, bytes] : run.cluster.backup_parts()) reader.add(parts.emplace_back(path, bytes));
  REQUIRE_FALSE(reader.open(1, {}));
  REQUIRE_FALSE(reader.read_changes());
  std::size_t copied = 0;
  REQUIRE_FALSE(reader.each_row_once(run.table.id(), [&](Bytes) { return copied++, Failure{}; }));
  CHECK((reader.tables().contains(original) || copied == 1));
  CHECK(run.world.failure() == "");
}
