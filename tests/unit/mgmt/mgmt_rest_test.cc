// Spreading comes to rest. The plans see the rows of drawn clusters as a management server does: through reports with
// sampled bytes and with the memory that each fragment takes anyway.
#include <catch2/catch.hpp>

#include "base/prng.h"
#include "base/text.h"
#include "meta/weights.h"
#include "mgmt/reorg_plan.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::mgmt;

namespace {

constexpr std::uint64_t kBytesOfMib = 1 << 20;

class DrawnCluster {
 public:
  struct Effort {
    std::uint64_t entries = 0, rows = 0;
  };

  DrawnCluster(std::uint64_t seed, std::size_t groups);
  const meta::Catalog& catalog() const { return story_.c; }
  void add_group();
  void add_tables(double fill);
  void change_memory() { memory_[prng_.below(memory_.size())] = draw_memory(); }
  ReorgPlan plan(const std::vector<GroupId>& drain);
  Effort carry_out(const ReorgPlan& plan);

 private:
  struct Content {
    std::map<std::uint16_t, std::uint64_t> rows;  // of each bucket
    std::uint64_t row_bytes = 0;
  };

  std::uint64_t draw_memory() { return prng_.between(4, 20) * 10 * kBytesOfMib; }
  std::uint16_t draw_bucket() { return static_cast<std::uint16_t>(prng_.below(limits::kBuckets)); }
  std::uint64_t blurred(std::uint64_t n, std::uint64_t permille) {
    return n * prng_.between(1000 - permille, 1000 + permille) / 1000;
  }
  meta::CommandResult run(meta::CommandBody body) {
    meta::CommandResult result = meta::apply(&story_.c, story_.c.version + 1, {{}, 0, std::move(body)});
    if (result.error != Error::ok) FAIL(result.text);
    return result;
  }
  void add_table(bool is_partitioned, Content content);
  Content even_rows(std::uint64_t bytes);
  Content customers(std::uint64_t bytes);
  void measure(TableId table, const Content& content);

  Prng prng_;
  meta::test::Story story_;
  std::vector<std::uint64_t> memory_;  // of each pair of nodes
  std::map<TableId, Content> contents_;
  Sizes sizes_;
};

DrawnCluster::DrawnCluster(std::uint64_t seed, std::size_t groups) : prng_(seed) {
  std::vector<NodeId> ids;
  for (NodeId id = 1; id <= static_cast<NodeId>(2 * groups); id++) ids.push_back(id);
  while (memory_.size() < groups) memory_.push_back(draw_memory());
  meta::StoredConfig image = meta::test::image_of(2, ids);
  for (const NodeId id : ids) image.nodes[id - 1U].values["DataMemory"] = std::to_string(memory_[(id - 1U) / 2]);
  story_.configure(image);
  run(meta::LeaderStarts{1});
  run(meta::RaiseLevel{meta::kNewestLevel});
  story_.join(ids, static_cast<std::uint8_t>(prng_.between(1, 3)));
  run(meta::StartCluster{{1, 2}});
  for (NodeId id = 3; id <= ids.back(); id++) run(story_.in_sync(id));
}

void DrawnCluster::add_group() {
  const auto first = static_cast<NodeId>(2 * story_.c.groups.size() + 1);
  run(meta::CreateGroups{{{first, static_cast<NodeId>(first + 1)}}});
}

void DrawnCluster::add_table(bool is_partitioned, Content content) {
  meta::CreateTable x = story_.create(fmt::format("t{}", contents_.size()));
  if (is_partitioned) {
    x.table.columns[1].nullable = false;
    x.table.primary_key = {0, 1};
    x.table.distribution_key = {0};
  }
  contents_[static_cast<TableId>(run(x).ids.at(0))] = std::move(content);
}

DrawnCluster::Content DrawnCluster::even_rows(std::uint64_t bytes) {
  Content content{{}, prng_.between(40, 2000)};
  const std::uint64_t rows = bytes / content.row_bytes;
  for (std::uint16_t b = 0; b < limits::kBuckets && rows >= limits::kBuckets; b++)
    content.rows[b] = rows / limits::kBuckets;
  for (std::uint64_t n = rows % limits::kBuckets; n > 0; n--) content.rows[draw_bucket()]++;
  return content;
}

// From a few large ones to a long tail, and sometimes one that owns half of the rows.
DrawnCluster::Content DrawnCluster::customers(std::uint64_t bytes) {
  Content content = even_rows(prng_.chance(0.3) ? bytes / 4 : 0);
  const std::uint64_t rows = bytes / content.row_bytes, count = prng_.between(1, prng_.chance(0.5) ? 8 : 200);
  for (std::uint64_t rank = 1; rank <= count; rank++) content.rows[draw_bucket()] += rows / 5 / rank + 1;
  if (prng_.chance(0.3)) content.rows[draw_bucket()] += rows / 2;
  return content;
}

// They take about this share of the smallest group's memory, for each group.
void DrawnCluster::add_tables(double fill) {
  const auto least = static_cast<double>(std::ranges::min(memory_));
  const std::uint64_t bytes = whole_number(fill * least * static_cast<double>(story_.c.groups.size())) / 4;
  for (std::uint64_t n = prng_.below(3); n > 0; n--) add_table(true, customers(blurred(bytes, 900)));
  if (prng_.chance(0.7)) {
    const std::uint64_t largest = blurred(bytes, 900);
    add_table(false, even_rows(largest));
    add_table(false, even_rows(blurred(largest / 16, 10)));  // at the border between large and small tables
  }
  Content tiny{{}, 40};  // many tables have the same few keys
  for (std::uint64_t n = prng_.between(1, 5); n > 0; n--) tiny.rows[draw_bucket()]++;
  for (std::uint64_t n = prng_.below(prng_.chance(0.3) ? 300 : 4); n > 0; n--) add_table(false, tiny);
}

void DrawnCluster::measure(TableId table, const Content& content) {
  constexpr std::uint64_t kFirstIndexBytes = 4100, kIndexBytesPerRow = 24, kRowsWithoutCensus = 100'000;
  const meta::Table& t = *story_.c.table(table);
  const meta::Distribution& d = t.distribution;
  std::vector<std::uint64_t> rows(d.groups.size());
  std::vector<std::string> lines(d.groups.size());
  for (const auto& [bucket, count] : content.rows) {
    rows[d.map[bucket]] += count;
    lines[d.map[bucket]] += fmt::format("{}:{}:{}:0 ", bucket, count, blurred(count * content.row_bytes, 10));
  }
  Replicas replicas;
  std::string census;
  for (FragmentId f = 0; f < static_cast<FragmentId>(d.groups.size()); f++) {
    Replica& r = replicas[{f, 1}];
    r.role = "primary";
    r.rows = rows[f];
    if (r.rows == 0) continue;
    r.slot_bytes = blurred(r.rows * content.row_bytes, 5);
    r.charged_bytes = r.slot_bytes + kFirstIndexBytes + blurred(r.rows * kIndexBytesPerRow, 100);
    census += fmt::format("buckets.{}.{}={}\n", table, f, lines[f]);
  }
  sizes_[table] = size_from_replicas(d, replicas);
  if (meta::is_partitioned(t) || sizes_[table].total().rows < kRowsWithoutCensus)
    read_buckets(census, story_.c, &sizes_);
}

// The nodes report no used memory: a plan that lacks room leaves work to the next one on purpose.
ReorgPlan DrawnCluster::plan(const std::vector<GroupId>& drain) {
  for (const auto& [table, content] : contents_) measure(table, content);
  std::map<GroupId, wire::Heartbeat> beats;
  LastReports reports;
  for (const auto& [id, group] : story_.c.groups) {
    beats[id].memory_total = memory_[id];
    for (const NodeId node : group.members) reports[node] = &beats[id];
  }
  return ReorgPlan::make(story_.c, story_.reorganise({}, drain), sizes_, reports);
}

DrawnCluster::Effort DrawnCluster::carry_out(const ReorgPlan& plan) {
  const Version before = story_.c.version;
  run(plan.command());
  while (const meta::Job* job = story_.c.next_job_to_run()) {
    const int next = job->phase == meta::Phase::cleaning ? 0 : static_cast<int>(job->phase) + 1;
    if (job->tables.empty()) {
      run(meta::ContinueReorg{job->id});
    } else {
      run(meta::AdvanceReorg{job->id, static_cast<meta::Phase>(next), 0});
    }
  }
  return {story_.c.version - before, plan.command().rows_to_move};
}

void check_that_spreading_rests(std::uint64_t seed) {
  CAPTURE(seed);
  Prng prng(seed ^ 0x72657374U);
  const std::size_t groups = prng.between(2, 5);
  DrawnCluster cluster(seed, groups);
  const double fill = prng.chance(0.2) ? 0.01 : 0.3;
  cluster.add_tables(2 * fill);
  for (int step = 0; step < 5; step++) {
    std::vector<GroupId> drain;
    const std::size_t present = cluster.catalog().groups.size();
    const std::uint64_t event = present == 1 ? 0 : prng.below(4);
    if (event == 0 && present < groups) cluster.add_group();
    if (event == 1) cluster.add_tables(fill);
    if (event == 2) cluster.change_memory();
    if (event == 3) drain.push_back(static_cast<GroupId>(prng.below(present)));
    const ReorgPlan first = cluster.plan(drain);
    if (first.refusal()) continue;
    const bool has_moved = first.moves_tables();
    cluster.carry_out(first);
    CAPTURE(step, event, present);
    if (has_moved) REQUIRE_FALSE(cluster.plan(drain).moves_tables());
  }
}

// Those that exist, and all numbers up to the highest.
std::pair<std::size_t, std::size_t> fragments_of_all_tables(const meta::Catalog& c) {
  std::size_t gone = 0, numbers = 0;
  for (const auto& [id, t] : c.tables) {
    gone += static_cast<std::size_t>(std::ranges::count(t->distribution.groups, kNoGroup));
    numbers += t->distribution.groups.size();
  }
  return {numbers - gone, numbers};
}

}  // namespace

TEST_CASE("after a job on a drawn cluster, the next plan moves nothing") {
  check_that_spreading_rests(static_cast<std::uint64_t>(GENERATE(range(1, 31))));
}

TEST_CASE("after a job on any of many drawn clusters, the next plan moves nothing", "[.long]") {
  check_that_spreading_rests(static_cast<std::uint64_t>(GENERATE(range(31, 400))));
}

TEST_CASE("the tenth round of shrinking and growing leaves as many fragments as the first, and costs as much") {
  const auto drained = static_cast<GroupId>(GENERATE(0, 1, 2));
  DrawnCluster cluster(7 + drained, 3);
  cluster.add_tables(0.3);
  cluster.add_group();
  cluster.add_group();
  cluster.carry_out(cluster.plan({}));
  const auto round = [&] {
    const DrawnCluster::Effort shrink = cluster.carry_out(cluster.plan({drained}));
    const DrawnCluster::Effort grow = cluster.carry_out(cluster.plan({}));
    return DrawnCluster::Effort{shrink.entries + grow.entries, shrink.rows + grow.rows};
  };
  const DrawnCluster::Effort first = round();
  REQUIRE(first.rows > 0);
  const auto fragments = fragments_of_all_tables(cluster.catalog());
  for (int n = 2; n <= 10; n++) {
    const DrawnCluster::Effort later = round();
    CHECK(fragments_of_all_tables(cluster.catalog()) == fragments);
    CHECK(later.entries == first.entries);
    CHECK(later.rows <= first.rows + first.rows / 4);
  }
}

TEST_CASE("draining each node group in turn leaves as many fragments as before") {
  DrawnCluster cluster(11, 2);
  cluster.add_tables(0.3);
  cluster.add_group();
  cluster.carry_out(cluster.plan({}));
  const std::size_t fragments = fragments_of_all_tables(cluster.catalog()).first;
  for (GroupId round = 0; round < 10; round++) {
    cluster.carry_out(cluster.plan({round % 2}));
    cluster.carry_out(cluster.plan({}));
    CHECK(fragments_of_all_tables(cluster.catalog()).first == fragments);
  }
}
