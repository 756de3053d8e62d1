// Clients and workers learn of DROP INDEX at different moments, while the clients change an indexed value.
#include <catch2/catch.hpp>

#include "sim/cluster_run.h"

using namespace ndb;
using namespace ndb::simtest;

namespace {

// A client that writes row 1 when it is told to.
class RowWriter : public sim::Actor {
 public:
  explicit RowWriter(ClusterRun& run) : run_(run) { run.world.start(run.cluster.add_client(*this, kClientLimit)); }
  std::shared_ptr<const meta::Catalog> learns;  // before its next write

  Error write(std::uint64_t value) {
    value_ = value;
    outcome_.reset();
    run_.world.run_until([&] { return outcome_.has_value(); }, kClientLimit);
    return outcome_.value_or(Error::outcome_unknown);
  }

  Time act(Time now, client::ClientMachine& m) override {
    if (env::Outbox unused; learns) m.adopt(std::exchange(learns, {}), now, unused);
    if (value_ != 0 && m.catalog() && m.catalog()->table(run_.table.id())) {
      const client::Handle h = m.open();
      run_.table.put(m, h, wire::Op::write, 1, std::exchange(value_, 0));
      m.send(h, wire::kCommit);
    }
    return now + kMillisecond;
  }
  void answered(Time, const client::RequestResult& r, client::ClientMachine& m) override {
    outcome_ = r.error;
    m.release(r.handle);
  }
  void lost() override {}

 private:
  ClusterRun& run_;
  std::uint64_t value_ = 0;
  std::optional<Error> outcome_;
};

}  // namespace

TEST_CASE("a write finds its row while a unique index of a table with long values is dropped") {
  const std::uint32_t seed = GENERATE(range(0u, 8u));
  CAPTURE(seed);
  ClusterRun run(seed, {.replicas = 1, .workers = 2, .worker_links = true});
  REQUIRE(run.begin());
  // A BLOB column gives every update a plan, so a worker that still has the index accepts one that does not keep it.
  const std::string definition = R"({"name":"docs", "primary_key":["id"], "unique":[{"name":"u", "columns":["value"]}],
      "columns":[{"name":"id", "type":"ubigint", "nullable":false}, {"name":"value", "type":"ubigint"},
                 {"name":"data", "type":"blob"}]})";
  REQUIRE(run.ask("ndb create table", {}, definition).ok());
  REQUIRE(run.table.find(*run.cluster.newest(), "docs"));
  // The row and its index rows are on one worker, which therefore needs no parcels.
  const auto map = run.cluster.newest()->table("docs")->distribution.map;
  const auto fragment_of = [&](std::uint64_t key) { return map[meta::bucket_of(run.table.hash(run.table.key(key)))]; };
  std::uint64_t value = 1;
  const auto next_value = [&] {
    while (fragment_of(++value) != fragment_of(1)) continue;
    return value;
  };
  RowWriter aware(run), unaware(run);
  REQUIRE(aware.write(next_value()) == Error::ok);
  REQUIRE(unaware.write(next_value()) == Error::ok);
  run.world.run_for(300 * kMillisecond);

  run.world.hold_parcels(run.cluster.data()[0], true, false);
  run.world.after(150 * kMillisecond, [&] { run.world.hold_parcels(run.cluster.data()[0], false, false); });
  REQUIRE(run.ask("ndb alter table", {{"name", "docs"}}, R"({"change":"drop index", "name":"u"})").ok());
  aware.learns = run.cluster.newest();
  CHECK(aware.write(next_value()) == Error::ok);
  CHECK(unaware.write(next_value()) == Error::ok);
  CHECK(run.table.value_of(run.scan_all().at(1)) == value);
  CHECK(run.world.failure() == "");
}
