#include "report.h"

#include <algorithm>
#include <cmath>

#include "base/text.h"
#include "changes.h"
#include "cli/exit.h"
#include "connector/quoting.h"
#include "estimate.h"
#include "refusals.h"
#include "surroundings.h"

namespace ndb::sizing {
namespace {

constexpr double kHeadroom = 1.25;  // for transactions
constexpr std::int64_t kDataMemoryUnit = 32 * kMebibyte;

struct ScannedTable {
  ClusterTable table;
  Contents contents;
};

// What each data node holds of some tables.
class NodeMemory {
 public:
  explicit NodeMemory(const Target& target)
      : replicas_(target.replicas), share_(static_cast<double>(target.replicas) / target.nodes) {}

  // A node has about as many fragments of a table as there are replicas, and each begins with one segment.
  void add_table(std::int64_t replica_bytes, std::size_t hash_indexes) {
    const double bytes = share_ * static_cast<double>(replica_bytes);
    used_ += bytes + replicas_ * static_cast<double>(hash_indexes) * hash_segment_bytes();
    largest_ = std::max(largest_, bytes);
  }

  std::int64_t used_bytes() const { return std::llround(used_); }
  // A rebuild holds the largest table twice. One more unit is for pages that are partly used.
  std::int64_t data_memory() const {
    const double units = std::ceil(kHeadroom * (used_ + largest_) / kDataMemoryUnit);
    return (std::llround(units) + 1) * kDataMemoryUnit;
  }

 private:
  double replicas_, share_;
  double used_ = 0, largest_ = 0;
};

std::vector<ScannedTable> scan_tables(connector::Session& session, const std::string& database,
                                      std::vector<std::string>* unread) {
  std::vector<ScannedTable> scanned;
  for (SourceTable& source : list_tables(session, database)) {
    try {
      source.statement = session.row("SHOW CREATE TABLE " + source.quoted_name())[1];
      ClusterTable table(source);
      Contents contents = read_contents(session, table);
      scanned.push_back({std::move(table), std::move(contents)});
    } catch (const connector::Refusal& refusal) {
      if (!refusal.is_about_rights()) throw;
      unread->push_back(source.full_name());
      cli::print_note(kToolName, fmt::format("the report lacks '{}', which the account may not read",
                                             connector::printable(source.quoted_name())));
    }
  }
  return scanned;
}

// The names that the cluster would take for the same, because it ignores the case of ASCII letters.
class Spellings {
 public:
  Spellings(const std::set<std::string>& databases, const ClusterTables& tables) {
    for (const std::string& database : databases) databases_.insert(lowered(database));
    for (const auto& [name, table] : tables) tables_.insert(lowered(name));
  }

  bool is_ambiguous(const SourceTable& table) const {
    return databases_.count(lowered(table.database)) > 1 || tables_.count(lowered(table.quoted_name())) > 1;
  }

 private:
  std::multiset<std::string> databases_, tables_;
};

TableReport sizes_of(const ScannedTable& scanned, const Footprint& footprint, const Target& target) {
  TableReport line{.name = scanned.table.source().full_name(),
                   .rows = scanned.contents.rows,
                   .bytes = std::llround(footprint.bytes),
                   .bytes_with_disk = std::llround(footprint.bytes_with_disk)};
  const std::int64_t saving = line.bytes - line.bytes_with_disk;
  line.suits_disk = saving > std::max(line.bytes_with_disk, target.disk_saving_mib * kMebibyte);
  return line;
}

}  // namespace

Report make_report(connector::Session& session, const std::set<std::string>& databases, const Target& target) {
  Report report;
  report.target = target;
  std::vector<ScannedTable> tables;
  for (const std::string& database : databases) tables.append_range(scan_tables(session, database, &report.unread));
  ClusterTables by_name;
  for (const ScannedTable& scanned : tables) by_name[scanned.table.source().quoted_name()] = &scanned.table;
  const Spellings spellings(databases, by_name);

  NodeMemory memory(target), memory_with_disk(target);
  for (const ScannedTable& scanned : tables) {
    const SourceTable& source = scanned.table.source();
    const Footprint footprint = estimate(scanned.table.definition(), scanned.contents);
    TableReport& line = report.tables.emplace_back(sizes_of(scanned, footprint, target));
    memory.add_table(line.bytes, footprint.hash_indexes);
    memory_with_disk.add_table(line.suits_disk ? line.bytes_with_disk : line.bytes, footprint.hash_indexes);
    line.refused = refusals_of(scanned.table, scanned.contents, by_name);
    if (spellings.is_ambiguous(source)) line.refused.emplace_back("a name that differs from another only in case");
    if (source.moves()) {
      line.changes = changes_of(session, scanned.table, scanned.contents);
    } else {
      report.stays_behind.push_back(
          fmt::format("{}, whose engine {} keeps it on one SQL server and out of backups", line.name, source.engine));
    }
  }
  std::ranges::sort(report.tables, {}, [](const TableReport& line) { return std::pair(-line.bytes, line.name); });
  report.used_bytes = memory.used_bytes();
  report.data_memory = memory.data_memory();
  report.data_memory_with_disk = memory_with_disk.data_memory();

  const Surroundings surroundings = read_surroundings(session, databases);
  report.stays_behind.append_range(surroundings.stays_behind);
  report.unchecked = surroundings.unchecked;
  return report;
}

}  // namespace ndb::sizing
