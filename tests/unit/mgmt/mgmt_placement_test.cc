// Plans of reorganisations for rows of given sizes, carried out on a catalog.
#include <catch2/catch.hpp>

#include "base/prng.h"
#include "meta/weights.h"
#include "mgmt/reorg_plan.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::mgmt;

namespace {

constexpr double kMib = 1 << 20;

struct Placed {
  meta::test::Story s;
  std::vector<std::uint64_t> memory_mib;           // of each pair of nodes
  std::map<std::string, std::vector<double>> mib;  // of each bucket of each table
  double base_mib = 0;                             // of each fragment with rows
  NodeId absent = 0;                               // it has not reported
  Sizes sizes;

  explicit Placed(const std::vector<std::uint64_t>& memory, std::uint8_t workers = 1) : memory_mib(memory) {
    std::vector<NodeId> ids;
    for (NodeId id = 1; id <= static_cast<NodeId>(2 * memory.size()); id++) ids.push_back(id);
    meta::StoredConfig image = meta::test::image_of(2, ids);
    for (const NodeId id : ids) image.nodes[id - 1U].values["DataMemory"] = std::to_string(memory[(id - 1U) / 2] << 20);
    s.configure(image);
    s.ok(meta::LeaderStarts{1});
    s.ok(meta::RaiseLevel{meta::kNewestLevel});
    s.join(ids, workers);
    s.ok(meta::StartCluster{{1, 2}});
    for (NodeId id = 3; id <= ids.back(); id++) s.ok(s.in_sync(id));
  }
  void grow() {
    const auto first = static_cast<NodeId>(2 * s.c.groups.size() + 1);
    s.ok(meta::CreateGroups{{{first, static_cast<NodeId>(first + 1)}}});
  }
  void even(const std::string& name, double all) {
    s.ok(s.create(name));
    mib[name].assign(limits::kBuckets, all / limits::kBuckets);
  }
  void partitioned(const std::string& name, const std::map<std::size_t, double>& customers, double others = 0) {
    meta::CreateTable x = s.create(name);
    x.table.columns[1].nullable = false;
    x.table.primary_key = {0, 1};
    x.table.distribution_key = {0};
    s.ok(x);
    mib[name].assign(limits::kBuckets, others / limits::kBuckets);
    for (const auto& [bucket, size] : customers) mib[name][bucket] += size;
  }
  const meta::Distribution& of(const std::string& name) const { return s.c.table(name)->distribution; }
  double held(GroupId group, const std::string& only = {}) const {
    double sum = 0;
    for (const auto& [name, buckets] : mib) {
      if (!only.empty() && name != only) continue;
      const meta::Distribution& d = of(name);
      std::set<FragmentId> used;
      for (std::size_t b = 0; b < buckets.size(); b++) {
        if (d.groups[d.map[b]] != group || buckets[b] == 0) continue;
        sum += buckets[b];
        if (used.insert(d.map[b]).second) sum += base_mib;
      }
    }
    return sum;
  }
  double points() const {
    std::set<double> fills;
    for (const auto& [id, group] : s.c.groups) {
      if (!group.leaving) fills.insert(100 * held(id) / static_cast<double>(memory_mib[id]));
    }
    return *fills.rbegin() - *fills.begin();
  }

  ReorgPlan plan(const std::string& table = {}, const std::vector<GroupId>& drain = {}) {
    for (const auto& [name, buckets] : mib) {
      const meta::Distribution& d = of(name);
      TableSize& size = sizes[s.c.table(name)->id] = {};
      size.fragments.resize(d.groups.size());
      size.base_bytes = base_mib * kMib;
      for (std::uint16_t b = 0; b < limits::kBuckets; b++) {
        if (buckets[b] == 0) continue;
        TableSize::Fragment& f = size.fragments[d.map[b]];
        if (f.buckets.empty()) f.amount.bytes = size.base_bytes;
        f.amount.add(f.buckets.emplace_back(b, Amount{buckets[b] * 1000, buckets[b] * kMib}).second);
      }
    }
    std::map<GroupId, wire::Heartbeat> beats;
    LastReports reports;
    for (const auto& [id, group] : s.c.groups) {
      beats[id].memory_total = memory_mib[id] << 20;
      beats[id].memory_used = whole_number(held(id) * kMib);
      for (const NodeId node : group.members) reports[node] = &beats[id];
    }
    reports.erase(absent);
    return ReorgPlan::make(s.c, s.reorganise(table, drain), sizes, reports);
  }
  // Returns the MiB that have moved. A second run must find nothing to do.
  double spread(const std::string& table = {}, const std::vector<GroupId>& drain = {}) {
    const ReorgPlan first = plan(table, drain);
    REQUIRE(first.refusal().text.empty());
    const view::Forecast forecast = first.forecast([](const meta::Table&) { return true; });
    Writer w;
    encode(w, meta::Command{{}, 0, first.command()});
    Reader r(w.view());
    meta::Command sent;
    REQUIRE(decode(r, &sent));
    for (const std::uint64_t job : s.ok(sent.body).ids) s.finish(job);
    for (const view::NodeForecast& n : forecast.nodes)
      CHECK(static_cast<double>(n.memory_after) == Approx(held(n.group) * kMib).margin(2));
    CHECK_FALSE(meta::dry_run(s.c, {{}, 0, plan(table, drain).command()}).changed);
    return static_cast<double>(first.command().rows_to_move) / 1000;
  }
};

}  // namespace

TEST_CASE("even rows on equal nodes need no destination") {
  Placed p({100, 100});
  p.even("a", 60);
  p.partitioned("b", {}, 20);
  p.grow();
  CHECK_FALSE(p.plan().command().destinations);
  CHECK(p.spread() == Approx(40));
}

TEST_CASE("large customers spread, and all tables go on lying alike") {
  Placed p({100, 100});
  p.partitioned("orders", {{0, 15}, {1, 15}, {4, 15}, {5, 15}});
  p.partitioned("lines", {{0, 1}, {1, 1}, {4, 1}, {5, 1}});
  p.even("customers", 0.01);
  p.grow();
  SECTION("in one job") {
    CHECK(p.spread() == Approx(32).margin(0.1));
    CHECK(p.of("customers").map == p.of("orders").map);
  }
  SECTION("one at a time") {
    for (const char* name : {"lines", "orders", "customers"}) p.spread(name);
  }
  CHECK(p.points() < 1);
  CHECK(p.of("lines").map == p.of("orders").map);
  p.partitioned("later", {});
  CHECK(p.of("later").map == p.of("orders").map);
}

TEST_CASE("tables with even rows follow the memory, also small and new ones, and also when it changes") {
  Placed p({100, 400});
  p.even("large", 80);
  p.even("small", 0.001);
  p.grow();
  p.even("new", 1);
  CHECK(p.held(0, "new") == Approx(0.2));
  p.spread();
  CHECK(p.held(0, "small") == Approx(0.0002));
  CHECK(p.points() < 1);
  p.memory_mib[0] = 400;
  p.spread();
  CHECK(p.held(0, "small") == Approx(0.0005));
}

TEST_CASE("a member that has not reported still limits its group") {
  Placed p({100, 20});
  p.even("a", 60);
  p.grow();
  p.memory_mib[1] = 400;
  p.absent = 4;
  p.spread();
  CHECK(p.held(1) == Approx(10));
  const view::Forecast drain = p.plan({}, {0}).forecast([](const meta::Table&) { return true; });
  REQUIRE(drain.warnings.size() == 1);
  CHECK_THAT(drain.warnings[0], Catch::StartsWith("node 4 will not start again"));
}

TEST_CASE("the memory that each fragment takes anyway does not move with its rows") {
  Placed p({100, 300});
  p.base_mib = 8;
  p.partitioned("a", {}, 40);
  Replicas replicas;
  for (const FragmentId f : {FragmentId{0}, FragmentId{1}}) {
    Replica& r = replicas[{f, 1}];
    r.role = "primary";
    r.rows = 100;
    r.slot_bytes = 8000;
    r.charged_bytes = 14000;
  }
  const TableSize size = size_from_replicas(p.of("a"), replicas);
  CHECK(size.total().bytes == Approx(28000));
  CHECK(size.movable(0).bytes < 9000);
  p.grow();
  p.spread();
  CHECK(p.points() <= 5);
  p.spread({}, {1});
}

TEST_CASE("a customer that exceeds a share stays and is named, and does not drive a small table away") {
  Placed p({100, 100});
  p.partitioned("photos", {{3, 70}}, 10);
  p.even("small", 1);
  p.grow();
  CHECK(p.spread() == Approx(10.5).margin(0.1));
  CHECK(p.held(0, "small") == Approx(0.5));
  const auto keys = p.plan().forecast([](const meta::Table&) { return true; }).large_keys;
  REQUIRE(keys.size() == 1);
  CHECK_THAT(keys[0].cure, Catch::EndsWith("`photos` PARTITION BY KEY (`id`, `v`)"));
}

TEST_CASE("a large table with even rows makes up for a customer if nothing else can") {
  Placed p({100, 100});
  p.partitioned("photos", {{3, 25}});
  p.even("large", 60);
  p.even("small", 1);
  p.grow();
  p.spread();
  CHECK(p.points() <= 2);
  CHECK(p.held(0, "small") == Approx(0.5));
}

TEST_CASE("customers on one worker go to all") {
  Placed p({100}, 4);
  p.partitioned("orders", {{0, 10}, {8, 10}, {16, 10}, {24, 10}});
  CHECK(p.spread() == Approx(30));
  std::set<WorkerId> workers;
  for (const std::size_t bucket : {0U, 8U, 16U, 24U})
    workers.insert(p.s.c.worker(p.s.node(1), p.of("orders").map[bucket]));
  CHECK(workers.size() == 4);
}

TEST_CASE("drawn customers on drawn nodes end within five points, when the cluster grows and when it shrinks") {
  Prng prng(static_cast<std::uint64_t>(GENERATE(range(1, 9))));
  Placed p({100, 100 * prng.between(1, 3), 100 * prng.between(1, 3)}, static_cast<std::uint8_t>(prng.between(1, 2)));
  std::map<std::size_t, double> customers;
  for (std::uint64_t rank = prng.between(20, 200); rank > 0; rank--)
    customers[prng.below(limits::kBuckets)] += 6 / static_cast<double>(rank);
  p.partitioned("orders", customers, prng.chance(0.5) ? 10 : 0);
  p.even("stock", 20);
  for (int n = 0; n < 2; n++) {
    p.grow();
    p.spread();
    CHECK(p.points() <= 5);
  }
  p.spread({}, {static_cast<GroupId>(prng.below(3))});
  CHECK(p.points() <= 5);
}

TEST_CASE("a drain is refused if its customers fit only on average") {
  Placed p({100, 40, 40});
  p.partitioned("photos", {{3, 50}});
  p.grow();
  p.grow();
  CHECK_THAT(p.plan({}, {0}).refusal().text,
             Catch::Contains("need 51200 KiB at node") && Catch::Contains("12.0 MiB are missing"));
}

TEST_CASE("a drained group gets no table until it is the only one, or is spread over") {
  Placed p({100, 100, 100});
  p.grow();
  p.grow();
  p.even("a", 3);
  p.spread({}, {2});
  p.even("b", 3);
  p.spread({}, {1});
  CHECK(p.held(0) == Approx(6));
  SECTION("spread over") { p.spread(); }
  SECTION("the last other group is drained") { p.spread({}, {0}); }
  SECTION("the last other group is dropped") {
    for (const char* name : {"a", "b"}) p.s.ok(meta::DropTable{name});
    CHECK_THAT(p.s.ok(meta::DropGroup{0}).text, Catch::Contains("use them again"));
  }
  p.even("c", 3);
  CHECK(p.held(2, "c") > 0);
}

TEST_CASE("a cancelled drain leaves no mark, and a refused one changes nothing") {
  Placed p({100, 100});
  p.grow();
  p.even("a", 2);
  p.s.refused(Error::bad_group_id, p.s.reorganise({}, {0, 1}));
  const std::uint64_t job = p.s.ok(p.s.reorganise({}, {1})).ids.at(0);
  CHECK(p.s.c.group(1)->leaving);
  p.s.ok(meta::AbortReorg{job, Error::cancelled, "enough"});
  CHECK_FALSE(p.s.c.group(1)->leaving);
}

TEST_CASE("a destination for a table that has moved since is passed over") {
  Placed p({100, 100});
  p.partitioned("orders", {{0, 15}, {1, 15}});
  p.grow();
  const meta::StartReorg outdated = p.plan().command();
  p.s.finish(p.s.ok(p.s.reorganise({})).ids.at(0));
  const meta::Distribution before = p.of("orders");
  p.s.ok(outdated);
  CHECK(p.of("orders") == before);
}
