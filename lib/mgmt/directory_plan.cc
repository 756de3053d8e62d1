#include "mgmt/directory_plan.h"

#include <cmath>

#include "meta/automatic_directories.h"
#include "meta/directory_table.h"

namespace ndb::mgmt {
namespace {

constexpr std::size_t kGroupsForDirectories = 3;  // with fewer, the second round trip is not worth it
constexpr double kRequestsPerWrite = 8;           // what the write of an entry costs, with its commit and its replicas
constexpr double kEventsForVerdict = 1000;        // look-ups before an addition, and writes before a removal
constexpr double kRequestsSavedMin = 2;           // by one look-up
constexpr double kLargestValueShare = 1.0 / 8;    // all entries of a value lie in one fragment
constexpr double kCountsForPayback = 24;          // the counts cover an hour or two, so filling pays within two days

struct Usage {
  double lookups = 0, rows_per_lookup = 0, writes = 0;

  // `requests_per_lookup`: as they were counted.
  Usage(const TableSize::Traffic& traffic, double requests_per_lookup)
      : lookups(traffic.requests / requests_per_lookup),
        rows_per_lookup(traffic.rows / std::max(lookups, 1.0)),
        writes(traffic.changes) {}

  // By one look-up: it asks the directory, and the fragments that its rows are likely to be in.
  double requests_saved(double fragments) const { return fragments * std::pow(1 - 1 / fragments, rows_per_lookup) - 1; }
  double savings(double fragments) const { return lookups * requests_saved(fragments); }
  double costs() const { return writes * kRequestsPerWrite; }
};

// With its share of the hash index and of the tree.
double bytes_of_entry(const meta::Table& t, const meta::OrderedIndex& index, const Amount& rows) {
  constexpr double kOverhead = 48;
  double key_bytes = 0;
  for (const std::uint16_t column : t.primary_key) key_bytes += meta::bytes_max(t.columns[column]);
  const auto hashes = static_cast<double>(meta::kValueHashBytes + index.parts.size() * meta::kFurtherHashBytes);
  return kOverhead + hashes + std::min(key_bytes, rows.bytes / std::max(rows.rows, 1.0));
}

class DirectoryPlanner {
 public:
  DirectoryPlanner(const meta::Catalog& c, const std::vector<GroupId>& drain, const Sizes& sizes)
      : catalog_(c), sizes_(sizes) {
    for (const auto& [id, group] : c.groups) {
      if (!std::ranges::contains(drain, id)) {
        groups_.push_back(&group);
      } else if (holds_fragments(c, id)) {
        drains_ = true;
      }
    }
  }

  void add_table(const meta::Table& t, DirectoryPlan* plan) const {
    std::vector<PlannedDirectory> additions;
    std::size_t kept = t.directories();
    for (const meta::OrderedIndex& index : t.ordered) {
      std::optional<PlannedDirectory> step = index.automatic ? removal(t, index) : addition(t, index);
      if (!step) continue;
      if (index.automatic) kept--;
      (index.automatic ? plan->steps : additions).push_back(std::move(*step));
    }
    std::ranges::stable_sort(additions, std::greater(), &PlannedDirectory::gain);
    additions.resize(std::min(additions.size(), meta::kGlobalIndexesMax - kept));
    plan->steps.append_range(additions);
  }

  bool adds_any() const { return groups_.size() >= kGroupsForDirectories && !drains_; }

 private:
  double fragments_after(const meta::Table& t) const {
    double fragments = 0;
    for (const meta::Group* group : groups_) fragments += fragments_on(catalog_, *group, t.balance);
    return std::max(fragments, 1.0);
  }

  TableSize::Traffic traffic_in(TableId table, const meta::OrderedIndex& index) const {
    const auto size = sizes_.find(table);
    if (size == sizes_.end() || !size->second.is_complete) return {};
    const auto traffic = size->second.traffic.find(index.id & ~meta::OrderedIndex::kByKey);
    return traffic == size->second.traffic.end() ? TableSize::Traffic{} : traffic->second;
  }

  static PlannedDirectory step_of(const meta::Table& t, const meta::OrderedIndex& index, const Usage& usage,
                                  double bytes) {
    return {{t.id, index.id, !index.automatic},
            {t.name, index.name, index.automatic ? "remove" : "add", whole_number(usage.lookups),
             whole_number(usage.writes), whole_number(bytes)}};
  }

  std::optional<PlannedDirectory> addition(const meta::Table& t, const meta::OrderedIndex& index) const {
    const std::vector<GroupId>& homes = t.distribution.groups;
    const TableSize::Traffic traffic = traffic_in(t.id, index);
    const Usage usage(traffic, static_cast<double>(std::ssize(homes) - std::ranges::count(homes, kNoGroup)));
    if (!adds_any() || usage.lookups < kEventsForVerdict || traffic.largest_share > kLargestValueShare) return {};
    const double fragments = fragments_after(t);
    if (usage.requests_saved(fragments) < kRequestsSavedMin) return {};
    const Amount rows = sizes_.at(t.id).total();
    const double gain = usage.savings(fragments) - 2 * usage.costs();
    if (gain < rows.rows * kRequestsPerWrite / kCountsForPayback) return {};
    if (!index.ready || !suits_automatic_directory(t, index)) return {};
    PlannedDirectory step = step_of(t, index, usage, rows.rows * bytes_of_entry(t, index, rows));
    step.gain = gain;
    return step;
  }

  std::optional<PlannedDirectory> removal(const meta::Table& t, const meta::OrderedIndex& index) const {
    const meta::Table& directory = *catalog_.table(index.directory);
    const Usage usage(traffic_in(directory.id, directory.ordered.front()), 1);
    const bool is_costly = usage.writes >= kEventsForVerdict && usage.savings(fragments_after(t)) < usage.costs();
    if (!is_costly && groups_.size() >= kGroupsForDirectories) return {};
    const auto size = sizes_.find(directory.id);
    return step_of(t, index, usage, size == sizes_.end() ? 0 : size->second.total().bytes);
  }

  const meta::Catalog& catalog_;
  const Sizes& sizes_;
  std::vector<const meta::Group*> groups_;  // that have the tables afterwards
  bool drains_ = false;
};

}  // namespace

DirectoryPlan DirectoryPlan::make(const meta::Catalog& c, const std::vector<TableId>& tables,
                                  const std::vector<GroupId>& drain, const Sizes& sizes) {
  DirectoryPlan plan;
  if (c.feature_level < meta::kLevelWithAutomaticDirectories) return plan;
  const DirectoryPlanner planner(c, drain, sizes);
  bool has_candidates = false;
  bool has_counts = false;
  for (const TableId id : tables) {
    const meta::Table& t = *c.table(id);
    has_counts = has_counts || (sizes.contains(id) && !sizes.at(id).traffic.empty());
    if (t.owner != 0 || t.fully_replicated) continue;
    has_candidates = has_candidates || t.ordered.size() > t.directories();
    planner.add_table(t, &plan);
  }
  std::ranges::stable_sort(plan.steps, {}, [](const auto& step) { return std::pair(step.change.adds, -step.gain); });
  plan.steps.resize(std::min(plan.steps.size(), meta::kDirectoryChangesMax));
  plan.lacks_lookups = planner.adds_any() && has_candidates && !has_counts;
  return plan;
}

}  // namespace ndb::mgmt
