#include "control/storage_watch.h"

#include <algorithm>
#include <optional>

#include "base/probe.h"

namespace ndb::control {

namespace {

constexpr Time kBetweenStorageLooks = 10 * kMillisecond;
constexpr std::uint8_t kPercentToGrowAt = 50;
constexpr std::uint64_t kGrowthMax = 8192 * meta::kSizeUnit;  // unless AUTOEXTEND_SIZE is larger

using DiskReports = std::vector<const wire::DiskReport*>;

// Of the data nodes that are up. One that has not been heard has a report of version 0.
DiskReports disk_reports(const meta::Catalog& c, const Leader& leader) {
  static const wire::DiskReport none;
  DiskReports reports;
  for (const auto& [id, node] : c.nodes) {
    if (node.type != meta::NodeType::data || node.state == meta::NodeState::down) continue;
    const Leader::Report* r = leader.report(id);
    reports.push_back(r != nullptr && r->last.incarnation == node.incarnation ? &r->last.disk : &none);
  }
  return reports;
}

bool has_passed(const wire::DiskReport& r, const meta::Table& t) {
  const bool too_many = !r.passes.empty() && r.passes.front() == 0;
  return r.version >= t.disk.pass && !too_many && !std::ranges::binary_search(r.passes, t.id);
}

bool has_drained(const wire::DiskReport& r, const meta::DataFile& file) {
  const auto told = std::ranges::find(r.files, file.id, &wire::DiskReport::File::id);
  return r.version >= file.closed && (told == r.files.end() || told->state == wire::DiskReport::FileState::drained);
}

// Its figures count all open files, and it could create them.
bool wants_more(const wire::DiskReport& r, const meta::Tablespace& space) {
  for (const meta::DataFile& file : space.files) {
    const auto told = std::ranges::find(r.files, file.id, &wire::DiskReport::File::id);
    if (file.closed == 0 && (told == r.files.end() || told->state != wire::DiskReport::FileState::ready)) return false;
  }
  const auto told = std::ranges::find(r.spaces, space.id, &wire::DiskReport::Space::id);
  return told != r.spaces.end() && told->percent >= kPercentToGrowAt;
}

std::optional<meta::CommandBody> next_storage_step(const meta::Catalog& c, const DiskReports& reports) {
  for (const meta::Tablespace& space : c.disk.spaces()) {
    if (!space.can_grow() || std::ranges::none_of(reports, [&](const auto* r) { return wants_more(*r, space); }))
      continue;
    NDB_PROBE("disk.tablespace_grows");
    const std::uint64_t size = space.open_bytes();
    return meta::GrowTablespace{space.id, size, std::max(space.grow_bytes, std::min(size / 2, kGrowthMax))};
  }
  // The files of a stopped cluster may be older than the passes of the nodes that are up.
  if (reports.empty() || has_lost_group(c)) return {};
  for (const TableId id : c.tables.with_storage_passes()) {
    const meta::Table& t = *c.table(id);
    if (std::ranges::all_of(reports, [&](const auto* r) { return has_passed(*r, t); }))
      return meta::StorageSettled{id, t.disk.pass};
  }
  for (const meta::Tablespace& space : c.disk.spaces()) {
    for (const meta::DataFile& file : space.files) {
      if (file.closed != 0 && std::ranges::all_of(reports, [&](const auto* r) { return has_drained(*r, file); }))
        return meta::DataFileDrained{file.id};
    }
  }
  return {};
}

}  // namespace

void StorageWatch::step(Time now, Member& member, const Leader& leader) {
  if (now < next_look_ || !member.leading() || !leader.leading()) return;
  const auto catalog = member.catalog();
  if (catalog->disk.spaces().empty() || (!asked_.none() && member.proposing(asked_))) return;
  next_look_ = now + kBetweenStorageLooks;  // heartbeats bring further steps
  if (auto next = next_storage_step(*catalog, disk_reports(*catalog, leader)))
    asked_ = member.propose(now, {{}, 0, std::move(*next)});
}

}  // namespace ndb::control
