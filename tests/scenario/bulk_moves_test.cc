// Moves that are large beside the redo log: clients notice nothing, and copied rows that were not logged are not lost.
#include <catch2/catch.hpp>

#include "probe_hits.h"
#include "sim/cluster_run.h"

namespace ndb::simtest {
namespace {

constexpr std::uint64_t kBulkRows = 4000;
constexpr std::size_t kBulkRowBytes = 5000;

// Writes a row in each transaction, and commits it by a second request, so the library repeats nothing.
class PacedWriter : public sim::Actor {
 public:
  explicit PacedWriter(ClusterRun& run) : run_(run) {}
  std::uint64_t committed = 0;
  std::string errors;
  Time pause = 0;

  Time act(Time now, client::ClientMachine& m) override {
    if (is_busy_ || run_.quiet) return kNever;
    if (now < next_) return next_;
    const client::Handle h = m.open(1);
    run_.table.put(m, h, wire::Op::write, committed % kBulkRows, committed, std::string(kBulkRowBytes, 'x'));
    m.send(h, 0);
    is_busy_ = true;
    return kNever;
  }
  void answered(Time now, const client::RequestResult& r, client::ClientMachine& m) override {
    if (r.state == wire::TxnState::open && r.error == Error::ok) return m.send(r.handle, wire::kCommit);
    if (r.state == wire::TxnState::committed) committed++;
    if (lacks_room(r.error)) errors += std::string(error_info(r.error).name) + " ";
    m.release(r.handle);
    is_busy_ = false;
    next_ = now + pause;
  }
  void lost() override { is_busy_ = false; }
  bool is_idle() const { return !is_busy_; }

 private:
  static bool lacks_room(Error e) { return e == Error::redo_full || e == Error::stream_full; }

  ClusterRun& run_;
  Time next_ = 0;
  bool is_busy_ = false;
};

struct BulkMoves {
  ClusterRun run;
  PacedWriter writer{run};

  BulkMoves(std::uint64_t seed, std::uint8_t workers, std::uint32_t file_kib = 512)
      : run(seed, {.spares = 2, .workers = workers, .data_memory_mib = 64, .redo_file_kib = file_kib}) {
    run.orders_value = true;
    REQUIRE((run.cluster.start(kStartLimit) && run.create_table("t")));
    REQUIRE(run.table.find(*run.cluster.newest(), "t"));
    run.world.start(run.cluster.add_client(writer, kClientLimit));
    REQUIRE(run.world.run_until([&] { return writer.committed >= kBulkRows; }, 600 * kSecond));
    writer.pause = 150 * kMillisecond;  // the movers forget it in between, and work at full speed
    run.world.run_for(5 * kSecond);
    writer.errors.clear();
    REQUIRE(run.ask("ndb create nodegroup", {{"nodes", "3 4"}}).ok());
  }
  void start(std::vector<std::pair<std::string, std::string>> keys) {
    keys.emplace_back("table", "t");
    const text::Answer answer = run.ask("ndb start reorg", std::move(keys));
    REQUIRE(answer.ok());
  }
  meta::Phase phase() const { return run.cluster.newest()->table("t")->distribution.phase; }
  void await_job() {
    REQUIRE(run.world.run_until([&] { return run.cluster.newest()->running_job() == nullptr; }, 300 * kSecond));
  }
  void check_rows() {
    run.calm([&] { return writer.is_idle(); });
    CHECK(run.cluster.check_rows("t") == kBulkRows);
    CHECK(run.world.failure() == "");
  }
};

}  // namespace

TEST_CASE("bulk moves: growing and shrinking leave a small redo log to the clients") {
  const auto workers = static_cast<std::uint8_t>(GENERATE(1, 2));
  BulkMoves s(workers, workers);
  for (int round = 0; round < 2; round++) {
    s.start({});
    s.await_job();
    s.writer.pause = 20 * kMillisecond;
    s.start({{"drain", "1"}});
    s.await_job();
  }
  CHECK(s.writer.errors == "");
  s.check_rows();
}

TEST_CASE("bulk moves: rows that were copied without redo survive a loss of power in any phase") {
  const meta::Phase phase = GENERATE(meta::Phase::deciding, meta::Phase::switched, meta::Phase::cleaning);
  const bool loses_member_first = GENERATE(false, true);
  CAPTURE(phase, loses_member_first);
  BulkMoves s(static_cast<std::uint64_t>(phase), 1);
  s.start({{"resume_on_failure", "1"}});
  REQUIRE(s.run.world.run_until([&] { return s.phase() >= meta::Phase::deciding; }, 300 * kSecond));
  CHECK(hits_of("txn.copies_are_not_logged") > 0);
  if (loses_member_first) s.run.world.kill(s.run.cluster.data()[3], true);
  REQUIRE(s.run.world.run_until([&] { return s.phase() >= phase || s.phase() == meta::Phase::none; }, 300 * kSecond));
  for (const sim::ProcessId node : s.run.cluster.data()) s.run.world.kill(node, true);
  s.run.world.run_for(kSecond);
  for (const sim::ProcessId node : s.run.cluster.data()) s.run.world.start(node);
  REQUIRE(s.run.cluster.await_health(60 * kSecond));
  s.await_job();
  CHECK(s.run.cluster.newest()->table("t")->distribution.groups.back() == 1);
  s.check_rows();
}

TEST_CASE("bulk moves: a node that has lost the checkpoint of its copies does not restart the cluster without them") {
  BulkMoves s(7, 1, 32768);  // its redo log is whole
  s.start({});
  s.await_job();
  s.run.world.run_for(3 * kSecond);
  for (const sim::ProcessId node : s.run.cluster.data()) s.run.world.kill(node, false);
  sim::MemoryDisk& disk = s.run.cluster.redo_disk(3, 0);
  for (const std::uint64_t id : disk.list().checkpoints) disk.damage_checkpoint(id, 20);
  const std::uint64_t noticed = hits_of("txn.files_lack_copies");
  for (const sim::ProcessId node : s.run.cluster.data()) s.run.world.start(node);
  REQUIRE(s.run.cluster.await_health(90 * kSecond));
  CHECK(hits_of("txn.files_lack_copies") > noticed);
  s.check_rows();
}

}  // namespace ndb::simtest
