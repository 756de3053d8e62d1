#include "mgmt/disk_plans.h"

#include "base/text.h"
#include "view/numbers.h"

namespace ndb::mgmt {

namespace {

constexpr std::uint64_t kUsablePercent = 80;  // of a tablespace; the cleaner needs the rest

std::string statement_for(const meta::Catalog& c, const meta::Tablespace& space, std::uint64_t needed) {
  meta::ChangeDiskObjects add = file_for_room(c.disk, space);
  add.bytes = std::max(add.bytes, (needed / meta::kSizeUnit + 1) * 2 * meta::kSizeUnit - space.open_bytes());
  return statement_of(add);
}

Failure check_node_room(const meta::Catalog& c, const meta::Tablespace& space, NodeId node,
                        const wire::Heartbeat& report, std::uint64_t more) {
  if (c.node(node)->state == meta::NodeState::down) return {};
  const wire::DiskReport::Space* told = view::space_in(report.disk, space.id);
  const std::uint64_t needed = more + (told != nullptr ? told->live_bytes : 0);
  const std::uint64_t room = space.reachable_bytes() / 100 * kUsablePercent;
  if (needed <= room) return {};
  return {Error::not_enough_disk_space,
          fmt::format("node {} would have {} of rows in tablespace \"{}\", which takes {}; add a file first: {}", node,
                      view::show_bytes(needed), space.name, view::show_bytes(room), statement_for(c, space, needed))};
}

// A guess, since nodes count whole rows: by the declared sizes of the columns.
std::uint64_t weight_of(const meta::Table& t, const std::vector<std::uint16_t>& columns) {
  std::uint64_t bytes = 0;
  for (const std::uint16_t n : columns)
    bytes += is_long(t.columns[n].type) ? limits::kValuePartBytes / 2 : bytes_max(t.columns[n]);
  return bytes;
}

}  // namespace

Failure check_disk_space(const Demand& demand, const meta::Catalog& catalog,
                         const std::map<NodeId, const wire::Heartbeat*>& reports) {
  for (const auto& [place, course] : demand.on_disk()) {
    const std::uint64_t bytes = whole_number(course.peak);
    if (bytes == 0) continue;
    const meta::Group* group = catalog.group(place.first);
    const meta::Tablespace* space = catalog.disk.space(place.second);
    for (std::size_t i = 0; group != nullptr && space != nullptr && i < group->members.size(); i++) {
      const auto report = reports.find(group->members[i]);
      if (report == reports.end()) continue;
      if (Failure f = check_node_room(catalog, *space, report->first, *report->second, bytes)) return f;
    }
  }
  return {};
}

Failure check_worker_room(const meta::Catalog& catalog, const meta::Tablespace& space, NodeId node,
                          std::uint8_t workers, std::uint64_t bytes) {
  const std::uint64_t room = space.reachable_bytes() / workers / 100 * kUsablePercent;
  if (bytes <= room) return {};
  return {
      Error::not_enough_disk_space,
      fmt::format("one of the {} workers of node {} could get {} of rows in tablespace \"{}\", but its share takes {}; "
                  "add a file first: {}",
                  workers, node, view::show_bytes(bytes), space.name, view::show_bytes(room),
                  statement_for(catalog, space, bytes * workers))};
}

Failure check_room_without_file(const meta::Catalog& after, const meta::Tablespace& space,
                                const std::map<NodeId, const wire::Heartbeat*>& reports) {
  for (const auto& [node, report] : reports) {
    if (Failure f = check_node_room(after, space, node, *report, 0)) return f;
  }
  return {};
}

void plan_storage_pass(const meta::Table& before, const meta::Table& after, const Replicas& replicas, Demand* demand) {
  if (after.disk.pass == 0 || after.disk.pass == before.disk.pass) return;
  const std::uint64_t leaving = weight_of(after, after.disk.leaving);
  const std::uint64_t all = std::max<std::uint64_t>(leaving + weight_of(after, after.disk.columns), 1);
  for (const auto& [place, replica] : replicas) {
    if (replica.role != "primary" || place.first >= after.distribution.groups.size()) continue;
    Amount more{.bytes =
                    static_cast<double>(replica.disk_bytes) * static_cast<double>(leaving) / static_cast<double>(all)};
    const meta::TablespaceId space = after.disk.tablespace;
    if (space != 0 && space != before.disk.tablespace)  // data files hold whole rows
      more.disk_bytes = static_cast<double>(before.disk.any() ? replica.disk_bytes : replica.bytes);
    demand->take(after.distribution.groups[place.first], more, space);
  }
}

view::DiskData disk_data_of(const meta::Catalog& catalog, const Seen& seen) {
  view::DiskData disk{catalog.disk, {}, {}};
  for (const auto& [node, report] : seen.reports) {
    const auto connected = seen.connected.find(node);
    if (connected != seen.connected.end() && connected->second && report->disk.version != 0)
      disk.nodes[node] = report->disk;
  }
  for (const TableId id : catalog.tables.with_storage_passes()) {
    if (disk.moving.size() == view::DiskData::kMovingNamed) break;
    const meta::Table& t = *catalog.table(id);
    const std::string& name = t.owner != 0 ? catalog.table(t.owner)->name : t.name;
    if (std::ranges::count(disk.moving, name) == 0) disk.moving.push_back(name);
  }
  return disk;
}

}  // namespace ndb::mgmt
