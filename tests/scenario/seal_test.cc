// A table is dropped or truncated while it anchors transactions on other tables (meta::Seal).
#include <catch2/catch.hpp>
#include <set>

#include "sim/cluster_run.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

constexpr std::uint64_t kRows = 6;  // of `t` in each transaction: enough to reach several primaries

// Each transaction writes a row of `u` first.
class Logger : public sim::Actor {
 public:
  explicit Logger(ClusterRun& run) : run_(run) { anchors_.find(*run.cluster.newest(), "u"); }
  std::set<std::uint64_t> acked;
  std::uint64_t open = 0;

  Time act(Time now, client::ClientMachine& m) override {
    if (!m.catalog() || !m.catalog()->table(anchors_.id()) || run_.quiet) return now + 10 * kMillisecond;
    for (; open < 16; open++, next_++) {
      const client::Handle h = m.open(next_);
      anchors_.put(m, h, wire::Op::insert, next_, 1);
      for (std::uint64_t i = 0; i < kRows; i++) run_.table.put(m, h, wire::Op::insert, next_ * kRows + i, 1);
      m.send(h, wire::kCommit);
    }
    return now + kMillisecond;
  }
  void answered(Time, const client::RequestResult& r, client::ClientMachine& m) override {
    if (r.state == wire::TxnState::committed) acked.insert(r.tag);
    m.release(r.handle);
    open--;
  }
  void lost() override { open = 0; }

 private:
  ClusterRun& run_;
  TestTable anchors_;
  std::uint64_t next_ = 1;
};

sim::Order destroy(bool truncates) {
  sim::Order o;
  o.command = truncates ? "ndb alter table" : "ndb drop table";
  o.keys = {{"name", "u"}};
  if (truncates) o.bulk = R"({"change":"truncate"})";
  return o;
}

}  // namespace

TEST_CASE("no transaction commits in part when its first table goes and its coordinator dies") {
  const std::uint32_t seed = GENERATE(range(0u, 48u));
  CAPTURE(seed);
  ClusterRun run(
      seed,
      {.replicas = 2 + seed / 4 % 2, .groups = 1 + seed / 8 % 2, .workers = static_cast<std::uint8_t>(1 + seed / 16)});
  REQUIRE((run.begin() && run.create_table("u")));
  const TableId old = run.table.id();
  REQUIRE(run.table.find(*run.cluster.newest(), "t"));
  Logger logger(run);
  run.world.start(run.cluster.add_client(logger, kClientLimit));
  REQUIRE(run.world.run_until([&] { return logger.acked.size() > 50; }, 10 * kSecond));
  const sim::ProcessId victim = run.cluster.data()[seed / 2 % 2];
  const auto gone = [&] { return run.cluster.newest()->table(old) == nullptr; };
  run.cluster.op().order(destroy(seed % 2 == 1));
  const Time delays[] = {0, static_cast<Time>(run.prng.below(200)) * kMillisecond, 10 * kSecond};
  run.world.run_until(gone, delays[seed % 3]);
  run.world.kill(victim, true);
  REQUIRE(run.world.run_until(gone, 30 * kSecond));
  CHECK((run.cluster.newest()->table("u") != nullptr) == (seed % 2 == 1));
  run.world.run_for(5 * kSecond);
  run.world.start(victim);
  run.calm([&] { return logger.open == 0; });

  std::map<std::uint64_t, std::uint64_t> rows;  // by transaction
  for (const auto& [id, image] : run.scan_all()) rows[id / kRows]++;
  CHECK(std::ranges::count_if(rows, [](const auto& r) { return r.second != kRows; }) == 0);
  CHECK(std::ranges::count_if(logger.acked, [&](std::uint64_t t) { return !rows.contains(t); }) == 0);
  CHECK(run.world.failure() == "");
}

TEST_CASE("a drop is answered when it is done, whichever server dies meanwhile") {
  const std::uint32_t seed = GENERATE(range(0u, 12u));
  CAPTURE(seed);
  ClusterRun run(seed, sim::ClusterSettings());
  REQUIRE((run.begin() && run.create_table("u")));
  std::optional<std::string> changed;
  sim::Order order = destroy(false);
  order.done = [&](const text::Answer& a) { changed = a.value("changed"); };
  run.cluster.op().order(std::move(order));
  REQUIRE(run.world.run_until([&] { return !run.cluster.newest()->seals.empty(); }, 10 * kSecond));
  const sim::ProcessId victim = seed % 3 == 2 ? run.cluster.management()[0] : run.cluster.data()[seed % 3];
  run.world.kill(victim, false);
  run.world.start(victim);
  REQUIRE(run.world.run_until([&] { return changed.has_value(); }, 30 * kSecond));
  CHECK(changed == "1");
  CHECK(run.cluster.newest()->table("u") == nullptr);
  CHECK(run.cluster.newest()->seals.empty());
  CHECK(run.world.failure() == "");
}
