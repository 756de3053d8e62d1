// A database is dropped while its tables anchor transactions on a table outside of it, and a server dies.
#include <catch2/catch.hpp>
#include <set>

#include "sim/cluster_run.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

constexpr std::uint64_t kRowsOutside = 6;  // in each transaction: enough to reach several primaries

// Each transaction writes a row of a table of the database first, and then rows of `t`.
class ShopWriter : public sim::Actor {
 public:
  ShopWriter(ClusterRun& run, const std::string& anchor) : run_(run) { anchors_.find(*run.cluster.newest(), anchor); }
  std::set<std::uint64_t> acked;
  std::uint64_t open = 0;

  Time act(Time now, client::ClientMachine& m) override {
    if (!m.catalog() || !m.catalog()->table(anchors_.id()) || run_.quiet) return now + 10 * kMillisecond;
    for (; open < 8; open++, next_++) {
      const client::Handle h = m.open(next_);
      anchors_.put(m, h, wire::Op::insert, next_, 1);
      for (std::uint64_t i = 0; i < kRowsOutside; i++)
        run_.table.put(m, h, wire::Op::insert, next_ * kRowsOutside + i, 1);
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

}  // namespace

TEST_CASE("a database goes whole, and no transaction commits in part, whichever server dies meanwhile") {
  const std::uint32_t seed = GENERATE(range(0u, 6u));
  CAPTURE(seed);
  ClusterRun run(seed, sim::ClusterSettings());
  REQUIRE((run.begin() && run.ask("ndb create database", {{"database", "shop"}}).ok()));
  std::string last;
  for (std::uint32_t i = 0; i < (seed < 3 ? 2 : limits::kLotTables + 1); i++) {
    last = "shop.u" + std::to_string(i);
    REQUIRE(run.ask("ndb create table", {}, in_database("shop", TestTable::definition(last))).ok());
  }
  ShopWriter writer(run, last);
  run.world.start(run.cluster.add_client(writer, kClientLimit));
  REQUIRE(run.world.run_until([&] { return writer.acked.size() > 20; }, 10 * kSecond));

  std::optional<std::string> changed;
  sim::Order drop;
  drop.command = "ndb drop database";
  drop.keys = {{"database", "shop"}};
  drop.done = [&](const text::Answer& a) { changed = a.value("changed"); };
  run.cluster.op().order(std::move(drop));
  REQUIRE(run.world.run_until([&] { return !run.cluster.newest()->seals.empty(); }, 10 * kSecond));
  const sim::ProcessId victim = seed % 3 == 2 ? run.cluster.management()[0] : run.cluster.data()[seed % 3];
  run.world.kill(victim, true);
  run.world.start(victim);
  REQUIRE(run.world.run_until([&] { return changed.has_value(); }, 60 * kSecond));
  CHECK(changed == "1");
  run.calm([&] { return writer.open == 0; });
  const auto c = run.cluster.newest();
  CHECK((c->databases.empty() && c->seals.empty() && c->tables.size() == 1));

  std::map<std::uint64_t, std::uint64_t> rows;  // by transaction
  for (const auto& [id, image] : run.scan_all()) rows[id / kRowsOutside]++;
  CHECK(std::ranges::count_if(rows, [](const auto& r) { return r.second != kRowsOutside; }) == 0);
  CHECK(std::ranges::count_if(writer.acked, [&](std::uint64_t t) { return !rows.contains(t); }) == 0);
  CHECK(run.world.failure() == "");
}
