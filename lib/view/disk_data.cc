#include "view/disk_data.h"

#include <algorithm>

#include "base/text.h"
#include "text/json.h"
#include "view/json_value.h"
#include "view/numbers.h"

namespace ndb::view {

namespace {

using DiskFigures = wire::DiskReport::Figures;
using FileState = wire::DiskReport::FileState;

constexpr std::pair<const char*, std::uint64_t DiskFigures::*> kDiskFigures[] = {
    {"cache_bytes", &DiskFigures::cache_bytes},         {"cache_used_bytes", &DiskFigures::cache_used_bytes},
    {"unwritten_bytes", &DiskFigures::unwritten_bytes}, {"cache_hits", &DiskFigures::cache_hits},
    {"cache_misses", &DiskFigures::cache_misses},       {"read_bytes", &DiskFigures::read_bytes},
    {"written_bytes", &DiskFigures::written_bytes},     {"cleaned_segments", &DiskFigures::cleaned_segments},
    {"cleaned_bytes", &DiskFigures::cleaned_bytes},     {"scrubbed_bytes", &DiskFigures::scrubbed_bytes},
    {"damaged_rows", &DiskFigures::damaged_rows},       {"repaired_rows", &DiskFigures::repaired_rows}};

std::uint32_t id_in(const JsonValue& v) { return static_cast<std::uint32_t>(v["id"].number()); }

void write_disk_objects(text::Json& j, const meta::DiskObjects& objects) {
  j.name("tablespaces").array();
  for (const meta::Tablespace& s : objects.spaces()) {
    j.object().member("id", s.id).member("name", s.name).member("logfile_group", s.logfile_group);
    j.member("extent_bytes", s.extent_bytes).member("grow_bytes", s.grow_bytes).member("max_bytes", s.max_bytes);
    j.name("files").array();
    for (const meta::DataFile& f : s.files)
      j.object()
          .member("id", f.id)
          .member("name", f.name)
          .member("bytes", f.bytes)
          .member("closed", f.closed)
          .end_object();
    j.end_array().end_object();
  }
  j.end_array().name("logfile_groups").array();
  for (const meta::LogfileGroup& g : objects.groups()) {
    j.object().member("name", g.name).member("buffer_bytes", g.buffer_bytes).name("files").array();
    for (const meta::UndoFile& f : g.files) j.object().member("name", f.name).member("bytes", f.bytes).end_object();
    j.end_array().end_object();
  }
  j.end_array();
}

meta::DiskObjects read_disk_objects(const JsonValue& json) {
  meta::DiskObjects::Lists lists;
  for (const JsonValue& s : json["tablespaces"].items) {
    lists.spaces.push_back({id_in(s),
                            s["name"].text,
                            s["logfile_group"].text,
                            s["extent_bytes"].number(),
                            s["grow_bytes"].number(),
                            s["max_bytes"].number(),
                            {}});
    for (const JsonValue& f : s["files"].items)
      lists.spaces.back().files.push_back({id_in(f), f["name"].text, f["bytes"].number(), f["closed"].number()});
  }
  for (const JsonValue& g : json["logfile_groups"].items) {
    lists.groups.push_back({g["name"].text, g["buffer_bytes"].number(), {}});
    for (const JsonValue& f : g["files"].items)
      lists.groups.back().files.push_back({f["name"].text, f["bytes"].number()});
  }
  return meta::DiskObjects(std::move(lists));
}

void write_disk_report(text::Json& j, NodeId node, const wire::DiskReport& r) {
  j.object().member("id", node).member("version", r.version).member("trouble", r.trouble);
  for (const auto& [name, member] : kDiskFigures) j.member(name, r.figures.*member);
  j.name("tablespaces").array();
  for (const wire::DiskReport::Space& s : r.spaces) {
    j.object().member("id", s.id).member("live_bytes", s.live_bytes).member("percent", s.percent);
    j.member("refusing", s.refusing).end_object();
  }
  j.end_array().name("files").array();
  for (const wire::DiskReport::File& f : r.files) {
    j.object().member("id", f.id).member("state", name_of(f.state)).member("used_bytes", f.used_bytes);
    j.member("live_bytes", f.live_bytes).end_object();
  }
  j.end_array().end_object();
}

FileState file_state_named(std::string_view name) {
  FileState state = FileState::creating;
  while (state != FileState::failed && name != name_of(state))
    state = static_cast<FileState>(static_cast<int>(state) + 1);
  return state;
}

wire::DiskReport read_disk_report(const JsonValue& json) {
  wire::DiskReport r;
  r.version = json["version"].number();
  r.trouble = json["trouble"].text;
  for (const auto& [name, member] : kDiskFigures) r.figures.*member = json[name].number();
  for (const JsonValue& s : json["tablespaces"].items) {
    r.spaces.push_back({id_in(s), s["live_bytes"].number(), static_cast<std::uint8_t>(s["percent"].number()),
                        s["refusing"].boolean()});
  }
  for (const JsonValue& f : json["files"].items)
    r.files.push_back(
        {id_in(f), file_state_named(f["state"].text), f["used_bytes"].number(), f["live_bytes"].number()});
  return r;
}

}  // namespace

void write_disk_data(text::Json& j, const DiskData& disk) {
  write_disk_objects(j.object(), disk.objects);
  j.name("moving").array();
  for (const std::string& table : disk.moving) j.value(table);
  j.end_array().name("nodes").array();
  for (const auto& [node, report] : disk.nodes) write_disk_report(j, node, report);
  j.end_array().end_object();
}

DiskData read_disk_data(const JsonValue& json) {
  DiskData disk{read_disk_objects(json), {}, {}};
  for (const JsonValue& table : json["moving"].items) disk.moving.push_back(table.text);
  for (const JsonValue& node : json["nodes"].items)
    disk.nodes[static_cast<NodeId>(id_in(node))] = read_disk_report(node);
  return disk;
}

const wire::DiskReport::File* file_in(const wire::DiskReport& report, meta::DataFileId id) {
  const auto found = std::ranges::find(report.files, id, &wire::DiskReport::File::id);
  return found == report.files.end() ? nullptr : &*found;
}

const wire::DiskReport::Space* space_in(const wire::DiskReport& report, meta::TablespaceId id) {
  const auto found = std::ranges::find(report.spaces, id, &wire::DiskReport::Space::id);
  return found == report.spaces.end() ? nullptr : &*found;
}

DiskTable tablespace_table(const DiskData& disk) {
  DiskTable table{{"#Node", "Tablespace", "#Files", "#Size", "#Limit", "#Used", "#Live", "#Percent"}, {}};
  for (const auto& [node, report] : disk.nodes) {
    for (const meta::Tablespace& s : disk.objects.spaces()) {
      std::uint64_t used = 0;
      for (const meta::DataFile& f : s.files)
        used += file_in(report, f.id) != nullptr ? file_in(report, f.id)->used_bytes : 0;
      const wire::DiskReport::Space told =
          space_in(report, s.id) != nullptr ? *space_in(report, s.id) : wire::DiskReport::Space{};
      table.rows.push_back({std::to_string(node), s.name, std::to_string(s.files.size()), show_bytes(s.open_bytes()),
                            show_bytes(s.reachable_bytes()), show_bytes(used), show_bytes(told.live_bytes),
                            std::to_string(told.percent)});
    }
  }
  return table;
}

DiskTable disk_work_table(const DiskData& disk) {
  DiskTable table{
      {"#Node", "#Cache", "#Hits", "#Misses", "#Read", "#Written", "#Cleaned", "#Scrubbed", "#Damaged", "#Repaired"},
      {}};
  for (const auto& [node, report] : disk.nodes) {
    const DiskFigures& f = report.figures;
    table.rows.push_back({std::to_string(node), show_bytes(f.cache_used_bytes), show_count(f.cache_hits),
                          show_count(f.cache_misses), show_bytes(f.read_bytes), show_bytes(f.written_bytes),
                          show_bytes(f.cleaned_bytes), show_bytes(f.scrubbed_bytes), show_count(f.damaged_rows),
                          show_count(f.repaired_rows)});
  }
  return table;
}

}  // namespace ndb::view
