#include "view/disk_findings.h"

#include "base/text.h"
#include "view/numbers.h"

namespace ndb::view {

namespace {

constexpr std::uint8_t kTablespaceWarningPercent = 70;

void find_in_tablespace(const DiskData& disk, const meta::Tablespace& space, std::vector<Finding>* found) {
  const std::string advice = "add a file: " + statement_of(file_for_room(disk.objects, space));
  for (const auto& [node, report] : disk.nodes) {
    const wire::DiskReport::Space* told = space_in(report, space.id);
    if (told == nullptr || space.files.empty()) continue;
    const std::string state = fmt::format("tablespace '{}' is {} % full on node {} ({})", space.name, told->percent,
                                          node, show_bytes(space.open_bytes()));
    if (told->refusing) {
      found->push_back({Severity::critical, node, state + ", and refuses new rows", advice});
    } else if (told->percent >= kTablespaceWarningPercent && !space.can_grow()) {
      found->push_back({Severity::warning, node, state, advice});
    }
  }
  for (const meta::DataFile& file : space.files) {
    if (file.closed == 0) continue;
    std::uint64_t left = 0;
    for (const auto& [node, report] : disk.nodes) {
      if (const auto* told = file_in(report, file.id)) left = std::max(left, told->live_bytes);
    }
    found->push_back(
        {Severity::info,
         0,
         fmt::format("data file '{}' is being dropped: {} of rows are left in it", file.name, show_bytes(left)),
         {}});
  }
}

}  // namespace

void add_disk_findings(const DiskData& disk, std::vector<Finding>* found) {
  for (const auto& [node, report] : disk.nodes) {
    if (!report.trouble.empty())
      found->push_back({Severity::warning, node, fmt::format("node {}: {}", node, report.trouble), {}});
    const wire::DiskReport::Figures& f = report.figures;
    if (f.damaged_rows == 0) continue;
    found->push_back({f.repaired_rows < f.damaged_rows ? Severity::warning : Severity::info, node,
                      fmt::format("node {} has found {} damaged rows in its data files, and has repaired {}", node,
                                  show_count(f.damaged_rows), show_count(f.repaired_rows)),
                      "check its disk"});
  }
  for (const meta::Tablespace& space : disk.objects.spaces()) find_in_tablespace(disk, space, found);
  for (const std::string& table : disk.moving)
    found->push_back({Severity::info, 0, fmt::format("columns of table '{}' are moving to or from disk", table), {}});
}

}  // namespace ndb::view
