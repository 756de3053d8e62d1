// A client that is slow to replay its transaction, while a data node leaves or returns.
#include <catch2/catch.hpp>

#include "sim/cluster_run.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

// Writes rows of all fragments, and commits when the run is quiet.
class IdleWriter final : public sim::Actor {
 public:
  IdleWriter(ClusterRun& run, std::uint64_t rows) : run_(run), rows_(rows) {}
  std::uint64_t rows() const { return rows_; }
  bool has_ended() const { return state_ && *state_ != wire::TxnState::open; }
  bool has_committed() const { return state_ == wire::TxnState::committed; }

  Time act(Time now, client::ClientMachine& m) override {
    if (!m.catalog() || !m.catalog()->table(run_.table.id())) return now + 10 * kMillisecond;
    if (handle_ == client::kNoHandle) {
      handle_ = m.open();
      for (std::uint64_t id = 0; id < rows_; id++) run_.table.put(m, handle_, wire::Op::write, id, id);
      m.send(handle_, 0);
    } else if (run_.quiet && state_ == wire::TxnState::open) {
      state_.reset();
      m.send(handle_, wire::kCommit);
    }
    return now + 20 * kMillisecond;
  }
  void answered(Time /*now*/, const client::RequestResult& r, client::ClientMachine& /*m*/) override {
    state_ = r.state;
    if (r.obstacle != nullptr) UNSCOPED_INFO(r.obstacle);
  }
  void lost() override {}

 private:
  ClusterRun& run_;
  const std::uint64_t rows_;
  client::Handle handle_ = client::kNoHandle;
  std::optional<wire::TxnState> state_;
};

struct LateReplay {
  explicit LateReplay(std::uint64_t seed, std::uint64_t rows = 50)
      : run(seed, {.data_memory_mib = 64, .redo_file_kib = 8192, .client_interval_ms = 10000}), writer(run, rows) {
    REQUIRE(run.begin());
    client = run.cluster.add_client(writer, limits::kClientDeadline);
    run.world.start(client);
    run.world.run_for(kSecond);
  }
  void require_commit() {
    run.world.run_for(5 * kSecond);
    run.calm([&] { return writer.has_ended(); });
    CHECK(writer.has_committed());
    CHECK(run.scan_all().size() == writer.rows());
    CHECK(run.world.failure() == "");
  }
  void restart_first_node() { run.cluster.op().order({"ndb restart node", {{"nodes", "1"}}, {}, false, {}, {}}); }
  bool has_restarted() { return run.cluster.newest()->node(1)->incarnation > 1; }

  ClusterRun run;
  IdleWriter writer;
  sim::ProcessId client{};
};

}  // namespace

TEST_CASE("a transaction survives although its client misses the view in which a node joins") {
  LateReplay story(static_cast<std::uint64_t>(GENERATE(1, 2)));
  ClusterRun& run = story.run;
  run.world.kill(run.cluster.data()[0], false);
  run.world.run_for(3 * kSecond);
  run.world.pause(story.client);
  run.world.start(run.cluster.data()[0]);
  const auto is_back = [&] { return run.cluster.newest()->node(1)->state == meta::NodeState::in_sync; };
  for (int tenths = 0; tenths < 300 && !is_back(); tenths++) run.world.run_for(100 * kMillisecond);
  REQUIRE(is_back());
  if (GENERATE(false, true)) {  // and the other node fails before the replay
    run.world.run_for(100 * kMillisecond);
    run.world.kill(run.cluster.data()[1], false);
    run.world.run_for(300 * kMillisecond);
    run.world.after(2 * kSecond, [&] { run.world.start(run.cluster.data()[1]); });
  }
  run.world.resume(story.client);
  story.require_commit();
}

TEST_CASE("a returning node waits for a late replay before it takes its fragments back") {
  LateReplay story(static_cast<std::uint64_t>(GENERATE(1, 2)));
  ClusterRun& run = story.run;
  run.world.pause(story.client);
  run.world.kill(run.cluster.data()[0], false);
  run.world.run_for(100 * kMillisecond);
  run.world.start(run.cluster.data()[0]);
  run.world.run_for(4 * kSecond);
  CHECK(run.cluster.newest()->node(1)->state == meta::NodeState::joining);
  run.world.resume(story.client);
  story.require_commit();
}

TEST_CASE("a restart waits for a client that stands still") {
  LateReplay story(1);
  story.run.world.pause(story.client);
  story.run.world.run_for(kSecond);
  story.restart_first_node();
  story.run.world.run_for(5 * kSecond);
  CHECK_FALSE(story.has_restarted());
  story.run.world.resume(story.client);
  story.run.world.run_for(5 * kSecond);
  CHECK(story.has_restarted());
  story.require_commit();
}

TEST_CASE("a restart waits for a large transaction until DrainTimeout, and then has it replayed") {
  LateReplay story(1, 21000);
  story.restart_first_node();
  story.run.world.run_for(15 * kSecond);
  CHECK_FALSE(story.has_restarted());
  story.run.world.run_for(35 * kSecond);
  CHECK(story.has_restarted());
  story.require_commit();
}
