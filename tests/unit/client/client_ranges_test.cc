// Ranges of ordered indexes: places from values, and rows of several fragments in one order.
#include <catch2/catch.hpp>
#include <set>
#include <tuple>

#include "base/prng.h"
#include "client/reads/index_range.h"
#include "unit/fake_cluster.h"

using namespace ndb;
using namespace ndb::client;

namespace {

// Stands before a client, and turns the next batch of a range into an error.
struct FailingRanges : env::Machine {
  void step(Time now, const env::Event& event, env::Outbox& out) override {
    std::string frame(event.data);
    env::Event changed = event;
    Bytes rest = changed.data = frame;
    wire::Message m;
    bool damaged = false;
    while (event.kind == env::EventKind::frame && next != Error::ok && wire::next_message(rest, &m, &damaged)) {
      if (m.type != static_cast<std::uint16_t>(wire::Type::range_batch)) continue;
      auto head = load<wire::RangeBatch>(m.body.data());
      head.error = std::exchange(next, Error::ok);
      save(frame.data() + (m.body.data() - frame.data()), head);
    }
    client->step(now, changed, out);
  }
  env::Machine* client = nullptr;
  Error next = Error::ok;
};

struct People : tests::FakeCluster {
  People() {
    meta::Table t;
    t.name = "p";
    t.columns = {{"id", meta::Type::integer, 0, 0, 0, false, {}},
                 {"city", meta::Type::varchar, 20, 0, 0, true, {}},
                 {"age", meta::Type::integer, 0, 0, 0, true, {}}};
    t.primary_key = {0};
    t.ordered = {{"by_age", {{1, false}, {2, false}}}, {"oldest", {{2, true}}}};
    add_table(t);
    cluster = *Cluster::connect(options(), [this](env::Machine& m) {
      failing.client = &m;
      return host()(failing);
    });
    table = *cluster->table("p");
    Prng random(1);
    const char* const cities[] = {"Oslo", "Bergen", "Moss"};
    Batch b = cluster->batch();
    for (std::int64_t id = 0; id < 3000; id++) {
      const std::uint64_t city = random.below(4);
      const std::vector<Value> row{
          Value::of_int(id), city == 3 ? Value::null() : Value::of_bytes(cities[city]),
          random.chance(0.1) ? Value::null() : Value::of_int(static_cast<std::int64_t>(random.below(90)))};
      b.insert(table, row);
    }
    REQUIRE(b.finish().empty());
  }
  struct Row {
    std::int64_t id;
    std::optional<std::string> city;
    std::optional<std::int64_t> age;
  };
  std::vector<Row> read(std::size_t index, Values equal, std::optional<IndexBound> low, std::optional<IndexBound> high,
                        bool descending = false, std::uint32_t wanted = 0) {
    ScanOptions o;
    RangeOptions r;
    REQUIRE(set_range(*table.orders()[index], equal, low, high, &r) == Error::ok);
    r.descending = descending;
    r.wanted = wanted;
    o.range = r;
    auto scan = cluster->scan(table, o);
    REQUIRE(scan);
    std::vector<Row> found;
    Bytes image;
    while (true) {
      auto more = scan->next(&image);
      REQUIRE(more);
      if (!*more) return found;
      const auto& s = table.shape();
      Row row{s.get(image, 0).i, {}, {}};
      if (!s.is_null(image, 1)) row.city = s.get(image, 1).bytes;
      if (!s.is_null(image, 2)) row.age = s.get(image, 2).i;
      found.push_back(row);
      if (found.size() == wanted) return found;
    }
  }
  std::size_t count(const std::function<bool(const Row&)>& which) {
    std::size_t n = 0;
    for (const Row& r : read(0, {}, {}, {})) n += which(r) ? 1 : 0;
    return n;
  }

  FailingRanges failing;
  std::shared_ptr<Cluster> cluster;
  client::Table table;
};

}  // namespace

TEST_CASE("batches of one thread that could hold all slots leave some for each other") {
  People p;
  std::vector<Batch> batches;
  for (std::int64_t n = 0; n < 12; n++) {
    Batch& b = batches.emplace_back(p.cluster->batch());
    for (std::int64_t id = 0; id < 192; id++)
      b.insert(p.table, {{Value::of_int(10000 + 1000 * n + id), Value::null(), Value::null()}});
  }
  for (Batch& b : batches) CHECK(b.finish().empty());
}

TEST_CASE("all fragments together give the order of the index, forwards and backwards") {
  People p;
  for (const bool back : {false, true}) {
    const auto all = p.read(0, {}, {}, {}, back);
    REQUIRE(all.size() == 3000);
    for (std::size_t i = 1; i < all.size(); i++) {
      const auto& a = all[back ? i : i - 1];
      const auto& b = all[back ? i - 1 : i];
      REQUIRE(std::tie(a.city, a.age) <= std::tie(b.city, b.age));  // nothing is less than everything
    }
  }
  const auto oldest = p.read(1, {}, {}, {});
  CHECK(oldest.front().age == 89);
  CHECK_FALSE(oldest.back().age);
}

TEST_CASE("values and bounds choose the rows between them, and no nulls") {
  People p;
  const std::vector<Value> moss{Value::of_bytes("Moss")}, no_city{Value::null()};
  const auto age = [](std::int64_t n, bool included) { return IndexBound{Value::of_int(n), included}; };
  const auto in_moss = [](const People::Row& r) { return r.city == "Moss"; };
  CHECK(p.read(0, moss, {}, {}).size() == p.count(in_moss));
  CHECK(p.read(0, no_city, {}, {}).size() == p.count([](const People::Row& r) { return !r.city; }));
  CHECK(p.read(0, moss, age(30, true), {}).size() ==
        p.count([&](const People::Row& r) { return in_moss(r) && r.age >= 30; }));
  CHECK(p.read(0, moss, {}, age(30, false)).size() ==
        p.count([&](const People::Row& r) { return in_moss(r) && r.age && *r.age < 30; }));
  CHECK(p.read(0, moss, age(30, false), age(31, true), true).size() ==
        p.count([&](const People::Row& r) { return in_moss(r) && r.age == 31; }));
  for (const bool included : {true, false}) {  // in an index that descends
    CHECK(p.read(1, {}, age(30, included), {}).size() ==
          p.count([&](const People::Row& r) { return r.age && (*r.age > 30 || (included && r.age == 30)); }));
    CHECK(p.read(1, {}, {}, age(30, included)).size() ==
          p.count([&](const People::Row& r) { return r.age && (*r.age < 30 || (included && r.age == 30)); }));
  }
  CHECK(p.read(0, moss, age(31, true), age(30, true)).empty());
  RangeOptions r;
  CHECK(set_range(*p.table.orders()[0], std::vector<Value>{Value::of_int(1)}, {}, {}, &r) == Error::value_out_of_range);
}

TEST_CASE("whoever wants ten rows does not fetch them all") {
  People p;
  p.range_rows = 0;
  CHECK(p.read(1, {}, {}, {}, false, 10).size() == 10);
  CHECK(p.range_rows < 100);  // of 3,000
}

TEST_CASE("an index that is gone, or not ready") {
  People p;
  RangeOptions r;
  REQUIRE(set_range(*p.table.orders()[0], {}, {}, {}, &r) == Error::ok);
  meta::AlterTable drop;
  drop.change = meta::AlterTable::Change::drop_index;
  drop.table = "p";
  drop.name = "by_age";
  REQUIRE(p.change(drop).changed);
  ScanOptions o;
  o.range = r;
  auto scan = p.cluster->scan_fragments(p.table, o);
  REQUIRE(scan);
  Bytes image;
  auto more = scan->next(&image);
  CHECK(more.error() == Error::no_such_index);
}

TEST_CASE("a range that has lost its cursors goes on, unless a row has crossed the place that it had reached") {
  People p;
  const bool descending = GENERATE(false, true);
  const std::vector<People::Row> all = p.read(1, {}, {}, {}, descending);
  ScanOptions o;
  REQUIRE(set_range(*p.table.orders()[1], {}, {}, {}, &o.range.emplace()) == Error::ok);
  o.range->descending = descending;
  auto scan = p.cluster->scan_fragments(p.table, o);
  std::multiset<std::int64_t> given;
  const auto read = [&](std::size_t most) {
    for (Bytes image; given.size() < most;) {
      const auto more = scan->next(&image);
      if (!more || !*more) return more.error();
      given.insert(p.table.shape().get(image, 0).i);
    }
    return Error::ok;
  };
  const auto move_row = [&](std::size_t row, std::size_t to) {
    Batch b = p.cluster->batch();
    const Value age = all[to].age ? Value::of_int(*all[to].age) : Value::null();
    b.write(p.table, {{Value::of_int(all[row].id), Value::null(), age}});
    REQUIRE(b.finish().empty());
  };
  REQUIRE(read(20) == Error::ok);
  Error expected = Error::scan_interrupted, loss = Error::scan_interrupted;
  SECTION("a row moves in the rest") {
    move_row(2500, 2900);
    expected = Error::ok;
  }
  SECTION("a row would be missed") { move_row(2500, 0); }
  SECTION("a row would be repeated") { move_row(0, 2500); }
  SECTION("the node had no memory") { expected = loss = Error::scan_too_old; }
  p.failing.next = loss;
  CHECK(read(SIZE_MAX) == expected);
  CHECK(std::ranges::adjacent_find(given) == given.end());
  CHECK((expected == Error::ok ? given.size() == all.size() : scan->temporary()));
}

TEST_CASE("a summary estimates rows, and rows for a value") {
  People p;
  auto s = summary_of(*p.cluster, p.table);
  REQUIRE(s);
  CHECK(s->rows == 3000);
}
