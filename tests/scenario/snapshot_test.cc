// Snapshots end epochs without the leader and without a disk.
#include <catch2/catch.hpp>

#include "sim/cluster_run.h"

using namespace ndb;
using namespace ndb::simtest;

namespace snapshot_story {

// Opens and closes one snapshot after the other.
class Opener : public sim::Actor {
 public:
  explicit Opener(ClusterRun& run) { run.world.start(run.cluster.add_client(*this, kClientLimit)); }
  std::uint64_t opened = 0;
  Epoch epoch = 0;  // of the last one

  Time act(Time now, client::ClientMachine& m) override {
    if (snapshot_ != 0 && !m.snapshots().opening(snapshot_)) {
      REQUIRE_FALSE(m.snapshots().failure(snapshot_));
      opened++;
      epoch = m.snapshots().epoch(snapshot_);
      m.snapshots().close(std::exchange(snapshot_, 0));
      next_ = now + 5 * kMillisecond;
    }
    if (snapshot_ == 0 && now >= next_) snapshot_ = m.snapshots().open();
    return snapshot_ == 0 ? next_ : kNever;
  }
  void answered(Time, const client::RequestResult&, client::ClientMachine&) override {}
  void lost() override {}

 private:
  client::SnapshotId snapshot_ = 0;
  Time next_ = 0;
};

TEST_CASE("frequent snapshots neither wait for the periodic epochs nor put off durability") {
  constexpr std::uint32_t kDurableEvery_ms = 1000;
  ClusterRun run(1, {.epoch_ms = kDurableEvery_ms});
  REQUIRE(run.begin());
  Opener opener(run);
  run.world.run_for(kSecond);
  CHECK(opener.opened > 50);
  const auto await_durable_epoch = [&] {
    const Epoch before = run.cluster.newest()->durable_epoch;
    REQUIRE(run.world.run_until([&] { return run.cluster.newest()->durable_epoch > before; }, 5 * kSecond));
  };
  await_durable_epoch();
  run.world.run_for(kDurableEvery_ms / 2 * kMillisecond);
  const Epoch halfway = opener.epoch;
  await_durable_epoch();
  CHECK(run.cluster.newest()->durable_epoch >= halfway);
}

}  // namespace snapshot_story
