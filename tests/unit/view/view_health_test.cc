// The findings about sick nodes, spares and paused jobs.
#include <catch2/catch.hpp>

#include "view/health.h"
#include "view/spares.h"

using namespace ndb;
using namespace ndb::view;
using Catch::Matchers::Contains;

namespace {

constexpr std::uint64_t kHealthMiB = std::uint64_t{1} << 20;

// Groups 0 and 1 of nodes 1 to 4, with 10 and 50 MiB of rows, and the spare 5.
ClusterStatus two_groups_and_spare() {
  ClusterStatus s;
  s.replicas = 2;
  s.groups = {{0, {1, 2}}, {1, {3, 4}}};
  for (NodeId id = 1; id <= 5; id++) {
    NodeStatus& n = s.nodes.emplace_back();
    n.id = id;
    n.type = "data";
    n.state = "in_sync";
    n.connected = true;
    n.memory_total = 100 * kHealthMiB;
    n.memory_used = (id <= 2 ? 10 : 50) * kHealthMiB;
    n.spare = id == 5;
    if (!n.spare) n.group = (id - 1) / 2;
  }
  return s;
}

std::string health_in_words(const ClusterStatus& s, const std::vector<Job>& jobs = {}) {
  std::vector<Finding> found;
  add_health_findings(s, jobs, &found);
  add_spare_findings(s, &found);
  std::string text;
  for (const Finding& f : found) text += std::string(name_of(f.severity)) + ": " + f.sentence + "\n";
  return text;
}

Job reorganisation(std::uint64_t id, const std::string& state, bool paused) {
  Job job;
  job.id = id;
  job.kind = "reorganise";
  job.table = "t" + std::to_string(id);
  job.tables = 1;
  job.state = state;
  job.paused = paused;
  return job;
}

}  // namespace

TEST_CASE("health: three outages are a warning for an hour, and are mentioned for a day") {
  ClusterStatus s = two_groups_and_spare();
  auto& outages = s.nodes[1].health.outages;
  outages = {{90000, true}, {50, true}, {5, false}};
  CHECK(health_in_words(s).empty());
  outages[0].age_s = 59;
  CHECK_THAT(health_in_words(s), Contains("warning: node 2 keeps failing: it has crashed 2 times and has stalled"));
  CHECK(is_unstable(s.nodes[1]));
  for (auto& outage : outages) outage.age_s += 3600;
  CHECK_THAT(health_in_words(s), Catch::StartsWith("info: node 2 has crashed"));
  CHECK_FALSE(is_unstable(s.nodes[1]));
  for (auto& outage : outages) outage.age_s += 23UL * 3600;
  CHECK(health_in_words(s).empty());
}

TEST_CASE("health: a spare is named exactly when no repair could use it") {
  ClusterStatus s = two_groups_and_spare();
  NodeStatus& spare = s.nodes[4];
  const auto fits = [&](std::size_t i) { return choose_spare(s, s.nodes[i], s.nodes[i].memory_used.value_or(0)).ok(); };
  CHECK(health_in_words(s).empty());
  CHECK((fits(0) && fits(2)));

  spare.memory_configured = 30 * kHealthMiB;
  CHECK_THAT(health_in_words(s), Catch::StartsWith("warning: no spare could step in for nodes 3, 4 of node group 1"));
  CHECK((fits(0) && !fits(2)));

  spare.disk_free = 15 * kHealthMiB;
  CHECK_THAT(health_in_words(s), Catch::StartsWith("warning: spare 5 could not step in for any member: the rows of"));
  CHECK((!fits(0) && !fits(2)));
}

TEST_CASE("health: one spare for two zones is mentioned, and is no warning") {
  ClusterStatus s = two_groups_and_spare();
  for (NodeStatus& n : s.nodes) n.zone = 1 + n.id % 2U;
  CHECK_THAT(health_in_words(s),
             Contains("info: no spare could step in for node 2 of node group 0") && !Contains("warning"));
  CHECK(choose_spare(s, s.nodes[0], 0).ok());
  CHECK_FALSE(choose_spare(s, s.nodes[1], 0).ok());
}

TEST_CASE("health: a spare that keeps stalling comes last") {
  ClusterStatus s = two_groups_and_spare();
  s.nodes.push_back(s.nodes[4]);
  s.nodes[5].id = 6;
  CHECK(*choose_spare(s, s.nodes[0], 0) == 5);
  s.nodes[4].health.stalls = 5;
  CHECK(*choose_spare(s, s.nodes[0], 0) == 6);
}

TEST_CASE("health: a table waits behind a paused job only if that is ahead of it") {
  const ClusterStatus s = two_groups_and_spare();
  std::vector<Job> jobs{reorganisation(4, "waiting", false), reorganisation(3, "waiting", true),
                        reorganisation(2, "running", false), reorganisation(1, "done", true)};
  CHECK(health_in_words(s, jobs) == "warning: table 't4' waits behind job 3, which is paused\n");
  jobs[2].paused = true;
  CHECK(blocked_tables(jobs).size() == 2);
  jobs[2].kind = "alter";
  jobs[1].paused = false;
  CHECK(blocked_tables(jobs).empty());
  jobs[2].next_table = "copied";
  jobs[2].tables_waiting = 3;
  CHECK(health_in_words(s, jobs) == "warning: table 'copied' (and 2 more) waits behind job 2, which is paused\n");
}
