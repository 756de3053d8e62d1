#include "view/activity_findings.h"

#include "base/text.h"
#include "view/activity_tables.h"
#include "view/numbers.h"

namespace ndb::view {
namespace {

constexpr std::size_t kCulpritsNamed = 3;  // of each kind
constexpr std::uint64_t kCulpritAge_ms = 3000, kStandstill_ms = 1000;
constexpr std::uint64_t kSnapshotMemoryPercent = 10;
constexpr std::uint64_t kHotPercent = 70, kHotOperations_per_s = 20, kBusyThreadPercent = 70;
constexpr std::uint64_t kHarmfulWaits_per_s = 100;

void add_blockers(const Activity& a, std::vector<Finding>* found) {
  std::size_t named = 0;
  for (const Activity::Transaction* t : a.blockers()) {
    const auto chain = a.chain_behind(t->id);
    if (chain.empty() || t->age_ms < kCulpritAge_ms) continue;
    const Activity::Wait& longest = *chain.front().second;
    if (std::max(t->idle_ms, longest.waited_ms) < kStandstill_ms) continue;
    if (named++ == kCulpritsNamed) return;
    const bool is_idle = t->state == "idle";
    const std::string advice = t->state == "committing" ? "it is committing, so check the data nodes and their disks"
                               : t->client == 0         ? "'ndb-reorg status' shows its job"
                                                        : fmt::format("'ndb-mgm kill {}' ends it", t->id);
    found->push_back(
        {Severity::warning, 0,
         fmt::format("transaction {} blocks {} other{} on {}: it has been {} for {}, and belongs to {}", t->id,
                     chain.size(), chain.size() == 1 ? "" : "s", place_of(longest), is_idle ? "idle" : "open",
                     show_ms(is_idle ? t->idle_ms : t->age_ms), a.owner(t->client, t->user)),
         advice});
  }
}

void add_large_snapshots(const ClusterStatus& status, std::vector<Finding>* found) {
  std::size_t named = 0;
  for (const Activity::Snapshot& s : status.activity.snapshots) {
    const NodeStatus* node = status.node(s.node);
    const std::uint64_t memory = node == nullptr ? 0 : node->memory_total.value_or(0);
    if (memory == 0 || s.age_ms < kCulpritAge_ms || s.bytes * 100 / memory < kSnapshotMemoryPercent) continue;
    if (named++ == kCulpritsNamed) return;
    found->push_back({Severity::warning, s.node,
                      fmt::format("snapshot {} holds {} of old rows on node {}, {} % of its DataMemory: it has been "
                                  "open for {}, and belongs to {}",
                                  s.id, show_bytes(s.bytes), s.node, s.bytes * 100 / memory, show_ms(s.age_ms),
                                  status.activity.owner(s.client, s.user)),
                      fmt::format("'ndb-mgm kill {}' ends it", s.id)});
  }
}

// Uneven load does no harm while the worker keeps up and few operations wait.
void add_hot_fragment(const Load& load, std::vector<Finding>* found) {
  if (load.fragments.empty()) return;
  const Load::Fragment& f = load.fragments.front();
  const bool is_harmful = f.thread_percent >= kBusyThreadPercent || f.per_s.lock_waits >= kHarmfulWaits_per_s;
  if (!f.steady || f.percent < kHotPercent || (load.workers < 2 && !has_hot_row(f))) return;
  if (!is_harmful && f.per_s.reads + f.per_s.writes < kHotOperations_per_s) return;
  std::string sentence = fmt::format("fragment {} of table '{}' on node {} takes {} % of the load, {} rows a second",
                                     f.fragment, f.table, f.node, f.percent, show_count(f.per_s.load()));
  std::string advice = "'ndb-reorg plan --all' shows whether the table can use more fragments";
  if (has_hot_row(f)) {
    sentence += ", mostly in one row" + (f.key.empty() ? "" : " (" + f.key + ")");
    advice = "split that row or cache it; 'ndb-mgm transactions' shows who waits for it";
  } else if (!f.spreading.empty()) {
    advice = "this spreads its rows: " + f.spreading;
  }
  found->push_back({is_harmful ? Severity::warning : Severity::info, f.node, sentence, advice, true});
}

}  // namespace

void add_activity_findings(const ClusterStatus& status, std::vector<Finding>* found) {
  add_blockers(status.activity, found);
  add_large_snapshots(status, found);
  add_hot_fragment(status.activity.load, found);
}

}  // namespace ndb::view
