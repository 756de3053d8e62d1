// Tables follow the number of workers (lib/meta/worker_spread.h), and copies follow alterations (apply_copies.cc).
#include <algorithm>
#include <map>
#include <set>

#include "meta/old_levels.h"
#include "meta/worker_spread.h"
#include "unit/meta/meta_story.h"

namespace ndb::meta::test {
namespace {

// Nodes 1 to 6, of which 1 and 2 are node group 0.
struct WorkerStory : Story {
  explicit WorkerStory(std::uint8_t workers, std::uint8_t level = kNewestLevel) {
    configure(image_of(2, {1, 2, 3, 4, 5, 6}));
    ok(RaiseLevel{level});
    join({1, 2, 3, 4, 5, 6}, workers);
    ok(StartCluster{{1, 2}});
    for (NodeId id = 3; id <= 6; id++) ok(in_sync(id));
    ok(create("t"));
  }
  void set_workers(std::uint8_t workers) {
    for (NodeId id = 1; id <= 6; id++) {
      ok(joins(id, workers));
      ok(in_sync(id));
    }
  }
  void settle() {
    while (const Job* job = c.current_job()) {
      if (job->alters()) {
        ok(AdvanceAlteration{job->id, job->view, 0});
      } else {
        job->tables.empty() ? void(ok(ContinueReorg{job->id})) : finish(job->id);
      }
    }
  }
  void create_replicated(const std::string& name, const std::string& parent = {}) {
    CreateTable x = create(name);
    x.table.fully_replicated = true;
    if (!parent.empty()) x.table.foreign.push_back({"up", {0}, parent, {}});
    ok(x);
  }
  // The buckets whose primary each worker of each node has.
  std::vector<std::uint32_t> loads(const Table& t) const {
    std::map<std::pair<NodeId, WorkerId>, std::uint32_t> buckets;
    for (const FragmentId f : t.distribution.map) {
      const NodeId primary = c.primary({t.id, f});
      buckets[{primary, c.worker(node(primary), f)}]++;
    }
    std::vector<std::uint32_t> all;
    all.reserve(buckets.size());
    for (const auto& [place, n] : buckets) all.push_back(n);
    std::ranges::sort(all);
    return all;
  }
  void check_even(const Table& t, std::size_t workers) const {
    const std::vector<std::uint32_t> all = loads(t);
    CHECK(all.size() == workers);
    CHECK(all.back() - all.front() <= 8);
  }
};

TEST_CASE("after any change of workers, one reorganisation loads all alike, and so does later growth") {
  const auto before = static_cast<std::uint8_t>(GENERATE(1, 2, 3, 8));
  const auto after = static_cast<std::uint8_t>(GENERATE(1, 3, 4));
  const bool has_two_groups = GENERATE(false, true);
  WorkerStory s(before);
  if (has_two_groups) {
    s.ok(CreateGroups{{{3, 4}}});
    s.ok(s.reorganise("t"));
    s.settle();
  }
  s.set_workers(after);
  CHECK(s.ok(s.reorganise("")).changed == (before % after != 0));
  s.settle();
  s.check_even(*s.c.table("t"), s.c.groups.size() * 2 * after);
  CHECK_FALSE(s.ok(s.reorganise("")).changed);
  s.ok(CreateGroups{{{5, 6}}});
  s.ok(s.reorganise(""));
  s.settle();
  s.check_even(*s.c.table("t"), s.c.groups.size() * 2 * after);
  CHECK_FALSE(s.ok(s.reorganise("")).changed);
}

TEST_CASE("new workers and a new group take one job, or the group comes first") {
  WorkerStory s(1);
  s.set_workers(4);
  s.ok(CreateGroups{{{3, 4}}});
  if (GENERATE(false, true)) {
    StartReorg first = s.reorganise("t");
    first.spread = Spread::only_groups;
    s.ok(first);
    const Distribution& d = s.c.table("t")->distribution;
    for (std::uint16_t b = 0; b < limits::kBuckets; b++) REQUIRE((!d.moves(b) || d.groups[d.next[b]] == 1));
    s.settle();
    s.check_even(*s.c.table("t"), 4);
  }
  s.ok(s.reorganise("t"));
  s.settle();
  s.check_even(*s.c.table("t"), 16);
}

TEST_CASE("a rollback takes the fragments of new workers away") {
  WorkerStory s(4);
  s.set_workers(3);
  const Distribution before = s.c.table("t")->distribution;
  const std::uint64_t job = s.ok(s.reorganise("t")).ids.at(0);
  s.advance(job, {Phase::doubling, Phase::copying});
  s.ok(AbortReorg{job, Error::cancelled, ""});
  s.advance(job, {Phase::cleaning, Phase::none});
  CHECK(s.c.table("t")->distribution.groups == before.groups);
  CHECK(s.c.table("t")->distribution.map == before.map);
}

TEST_CASE("workers do not count below their feature level, or for a table with a fragment for each node") {
  WorkerStory s(1, kLevelWithWorkerSpread - 1);
  CreateTable by_node = s.create("n");
  by_node.table.balance = Balance::rp_by_node;
  s.ok(by_node);
  s.set_workers(4);
  CHECK_FALSE(s.ok(s.reorganise("")).changed);
  s.ok(RaiseLevel{kLevelWithWorkerSpread});
  CHECK(*tables_to_move(s.c, {}, {}) == std::vector{s.c.table("t")->id});
}

TEST_CASE("a fully replicated table gets new copies for new workers") {
  WorkerStory s(1);
  s.ok(CreateGroups{{{3, 4}}});
  s.create_replicated("f");
  s.set_workers(4);
  s.ok(s.reorganise("f"));
  s.settle();
  s.check_even(*s.c.table("f"), 8);
  REQUIRE(s.c.table("f")->copies.size() == 2);
  for (const TableId copy : s.c.table("f")->copies) s.check_even(*s.c.table(copy), 8);
  CHECK_FALSE(s.ok(s.reorganise("f")).changed);
}

TEST_CASE("fully replicated tables with foreign keys between them get their copies one after the other") {
  WorkerStory s(1);
  s.create_replicated("lands");
  s.create_replicated("towns", "lands");
  s.create_replicated("streets", "towns");
  s.ok(CreateGroups{{{3, 4}}});
  s.ok(s.reorganise(""));
  const CommandResult again = s.ok(s.reorganise("towns"));
  CHECK_FALSE(again.changed);
  CHECK(again.ids.size() == 1);
  s.settle();
  for (const char* name : {"lands", "towns", "streets"}) CHECK(s.c.table(name)->copies.size() == 2);
  CHECK(s.ok(s.reorganise("")).ids.empty());
}

TEST_CASE("a drain takes the copy of a table that is being rebuilt, however that ends") {
  WorkerStory s(1);
  s.create_replicated("f");
  s.ok(CreateGroups{{{3, 4}}});
  s.ok(s.reorganise("f"));
  s.settle();
  RedefineTable rebuild{*s.c.table("f")};
  rebuild.table.columns[1].length = 10;
  const std::uint64_t job = s.ok(rebuild).ids.at(0);
  CHECK(s.ok(s.reorganise("", {1})).ids == std::vector{job});
  if (GENERATE(false, true)) s.ok(AbortReorg{job, Error::cancelled, ""});
  s.settle();
  s.ok(DropGroup{1});
}

}  // namespace
}  // namespace ndb::meta::test
