// Clients and workers learn of DROP INDEX at different moments, while the clients change an indexed value.
#include <catch2/catch.hpp>

#include "blocking_client.h"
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

// Table `seats` (id, number UNIQUE) on two data nodes without backups, and two applications that have opened it.
// A drain would wait for the late workers, but the rows must be right without one.
struct Seats {
  explicit Seats(std::uint32_t seed)
      : run(seed, {.replicas = 1, .groups = 2, .workers = 2, .worker_links = true, .parameters = "DrainTimeout=0\n"}),
        first(TwoApplications::started(run), false),
        second(run, false) {
    REQUIRE(first("CREATE TABLE seats (id INT PRIMARY KEY, number INT, CONSTRAINT u UNIQUE (number))").empty());
    table = *second.cluster->table("seats");
  }

  std::string key(std::int64_t number) const {  // of the table or of its index
    Writer encoded;
    REQUIRE(table.shape().encode_key({{store::Value::of_int(number)}}, encoded) == Error::ok);
    return std::string(encoded.view());
  }
  // The next number whose row in the table or in its index is on this data node.
  std::int64_t next_on(NodeId node, const client::Table& t) {
    const auto c = run.cluster.newest();
    while (true) {
      const FragmentId f = t.definition().distribution.map[meta::bucket_of(t.shape().hash(key(++last)))];
      if (c->primary({t.id(), f}) == node) return last;
    }
  }
  Failure put(client::Transaction& x, std::int64_t id, std::int64_t number) const {
    return x.write(table, {{store::Value::of_int(id), store::Value::of_int(number)}});
  }
  Failure put(const Application& app, std::int64_t id, std::int64_t number) const {
    return app.cluster->run([&](client::Transaction& x) { return put(x, id, number); });
  }
  // The workers of this node hear of it later.
  void drop_index(NodeId late) {
    const sim::ProcessId process = run.cluster.data()[late - 1];
    run.world.hold_parcels(process, true, false);
    const char* change = R"({"change":"drop index", "name":"u"})";
    run.cluster.op().order({"ndb alter table", {{"name", "seats"}}, change, true, [](const text::Answer&) {}, {}});
    REQUIRE(run.world.run_until([&] { return run.cluster.newest()->table("seats")->unique.empty(); }, kSecond));
    run.world.after(100 * kMillisecond, [this, process] { run.world.hold_parcels(process, false, false); });
  }

  ClusterRun run;
  Application first, second;
  client::Table table;
  std::int64_t last = 0;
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

TEST_CASE("a client that does not know of DROP INDEX finds no outdated index row") {
  const std::uint32_t seed = GENERATE(range(0u, 4u));
  const bool reads = GENERATE(true, false);
  CAPTURE(seed, reads);
  Seats s(seed);
  const std::int64_t near = s.next_on(1, s.table), far = s.next_on(2, s.table);
  const std::int64_t given_up = s.next_on(2, s.table.unique()[0]), taken = s.next_on(2, s.table.unique()[0]);
  REQUIRE_FALSE(s.put(s.first, near, given_up));
  REQUIRE_FALSE(s.put(s.second, far, taken));  // it has its links now
  REQUIRE(s.second("DELETE FROM seats WHERE id = " + std::to_string(far)).empty());

  s.drop_index(2);
  REQUIRE_FALSE(s.first.cluster->wait_for(s.run.cluster.newest()->version));
  REQUIRE_FALSE(s.put(s.first, near, taken));
  if (reads) {
    std::string image;
    const auto found = s.second.cluster->read_unique(s.table, 0, {{store::Value::of_int(taken)}}, &image);
    CHECK((found ? *found : found.error() == Error::no_such_table));
  } else {
    CHECK(s.put(s.second, far, given_up).error == Error::ok);
  }
  CHECK(s.run.world.failure() == "");
}

TEST_CASE("a transaction that loses a dropped index is not told that a node has failed") {
  const std::uint32_t seed = GENERATE(range(0u, 2u));
  const NodeId late = GENERATE(as<NodeId>(), 1, 2);  // the coordinator, or the node of the index row
  CAPTURE(seed, late);
  Seats s(seed);
  const std::int64_t number = s.next_on(2, s.table.unique()[0]);
  client::Transaction x = s.first.cluster->begin(), rival = s.second.cluster->begin();
  std::string image;
  REQUIRE(x.read(s.table, {{store::Value::of_int(s.next_on(1, s.table))}}, &image, client::Lock::exclusive));
  REQUIRE_FALSE(s.put(rival, s.next_on(1, s.table), number));
  REQUIRE_FALSE(rival.execute());
  REQUIRE_FALSE(x.add(wire::Op::read_exclusive, s.table.unique()[0], s.key(number)));
  REQUIRE_FALSE(x.send_ahead());  // it waits for the rival's lock
  s.run.world.run_for(10 * kMillisecond);

  s.drop_index(late);
  s.run.world.run_for(10 * kMillisecond);
  CHECK(x.execute().error == Error::stale_view);
}
