#include "view/health.h"

#include "base/text.h"
#include "view/numbers.h"

namespace ndb::view {
namespace {

constexpr std::size_t kOutagesOfSeries = 3, kStallsOfSeries = 5;
constexpr std::uint64_t kOutageCounts_s = 24UL * 3600, kSeriesEnds_s = 3600;

bool is_recent_outage(const NodeStatus::Outage& outage) { return outage.age_s < kOutageCounts_s; }

// A node that is gone for good harms nobody.
bool is_in_use(const NodeStatus& n) { return !n.disabled && (n.group || n.spare || n.linked()); }

bool is_stranded(const NodeStatus& n) { return is_in_use(n) && !n.health.stranded.empty(); }

bool has_series_of_outages(const NodeStatus& n) { return is_in_use(n) && recent_outages(n) >= kOutagesOfSeries; }

bool keeps_failing(const NodeStatus& n) {
  return has_series_of_outages(n) && n.health.outages.back().age_s < kSeriesEnds_s;
}

bool keeps_stalling(const NodeStatus& n) { return n.health.stalls >= kStallsOfSeries; }

std::string times_in_words(std::size_t n) { return n == 1 ? "once" : fmt::format("{} times", n); }

std::string outages_in_words(const NodeStatus& n) {
  std::size_t crashes = 0, verdicts = 0;
  for (const NodeStatus::Outage& outage : n.health.outages) {
    if (is_recent_outage(outage)) ++(outage.is_crash ? crashes : verdicts);
  }
  std::vector<std::string> parts;
  if (crashes != 0) parts.push_back("has crashed " + times_in_words(crashes));
  if (verdicts != 0) parts.push_back("has stalled or been cut off " + times_in_words(verdicts));
  const auto first = std::ranges::find_if(n.health.outages, is_recent_outage);
  return fmt::format("{} in the last {}, last {} ago", fmt::join(parts, " and "),
                     show_seconds(static_cast<double>(first->age_s + 1)),
                     show_seconds(static_cast<double>(n.health.outages.back().age_s)));
}

std::string advice_on_unstable(const NodeStatus& n) {
  std::string advice = "check its log and its host";
  if (n.group) advice += fmt::format("; 'ndb-converge --replace={}' puts a spare in its place", n.id);
  return advice;
}

void add_node_health(const NodeStatus& n, std::vector<Finding>* found) {
  if (keeps_failing(n)) {
    found->push_back({Severity::warning, n.id, fmt::format("node {} keeps failing: it {}", n.id, outages_in_words(n)),
                      advice_on_unstable(n)});
  } else if (has_series_of_outages(n)) {
    found->push_back({Severity::info, n.id, fmt::format("node {} {}", n.id, outages_in_words(n)), {}, true});
  }
  if (keeps_stalling(n)) {
    found->push_back({Severity::warning, n.id,
                      fmt::format("node {} keeps stalling: it has stood still {} times within {} min, for up to {}",
                                  n.id, n.health.stalls, wire::kStallsRemembered / kSecond / 60,
                                  show_us(n.health.longest_stall_ms * 1000)),
                      advice_on_unstable(n)});
  }
  if (is_stranded(n)) {
    found->push_back({Severity::warning, n.id,
                      fmt::format("node {} could not find the cluster after a restart: {}", n.id, n.health.stranded),
                      "put a present management server into its connect string"});
  }
}

Finding finding_of(const BlockedTable& blocked) {
  const std::string others = blocked.others == 0 ? "" : fmt::format(" (and {} more)", blocked.others);
  return {
      Severity::warning, 0,
      fmt::format("table '{}'{} waits behind job {}, which is paused", blocked.table, others, blocked.paused_job),
      fmt::format("'ndb-reorg resume --job={0}' or 'ndb-reorg cancel --job={0}' ends the wait", blocked.paused_job)};
}

}  // namespace

std::size_t recent_outages(const NodeStatus& node) {
  return static_cast<std::size_t>(std::ranges::count_if(node.health.outages, is_recent_outage));
}

bool is_unstable(const NodeStatus& node) { return keeps_failing(node) || keeps_stalling(node); }

std::vector<wire::Stranded> stranded_servers(const ClusterStatus& status) {
  std::vector<wire::Stranded> all = status.stranded_sql_servers;
  for (const NodeStatus& n : status.nodes) {
    if (is_stranded(n)) all.push_back({fmt::format("node {}", n.id), n.health.stranded});
  }
  return all;
}

// Reorganisations run one at a time, in the order of their ids. Alterations run beside them, and may have a queue of
// their own.
std::vector<BlockedTable> blocked_tables(const std::vector<Job>& jobs) {
  std::vector<BlockedTable> blocked;
  std::vector<const Job*> queue;
  for (const Job& job : jobs) {
    if (!job.running()) continue;
    if (job.kind != "alter") queue.push_back(&job);
    if (job.paused && !job.next_table.empty()) blocked.push_back({job.next_table, job.tables_waiting - 1, job.id});
  }
  std::ranges::sort(queue, {}, [](const Job* job) { return std::pair(job->state == "waiting", job->id); });
  std::uint64_t paused = 0;
  for (const Job* job : queue) {
    if (paused != 0) {
      blocked.push_back({job->table, std::max<std::uint64_t>(job->tables, 1) - 1, paused});
    } else if (job->paused) {
      paused = job->id;
    }
  }
  return blocked;
}

void add_health_findings(const ClusterStatus& status, const std::vector<Job>& jobs, std::vector<Finding>* found) {
  for (const NodeStatus& n : status.nodes) add_node_health(n, found);
  for (const wire::Stranded& s : status.stranded_sql_servers) {
    found->push_back({Severity::warning, 0,
                      fmt::format("{} could not find the cluster after a restart: {}", s.server, s.reason),
                      "put a present management server into its ndb_connectstring"});
  }
  for (const BlockedTable& blocked : blocked_tables(jobs)) found->push_back(finding_of(blocked));
}

}  // namespace ndb::view
