// Changes of tablespaces and log file groups. Before a file is added, the data nodes are asked about its name and its
// size; before one is dropped, its rows must fit into the others.
#include "base/text.h"
#include "mgmt/commands.h"
#include "mgmt/disk_plans.h"
#include "view/numbers.h"

namespace ndb::mgmt {

namespace {

using DiskVerb = meta::ChangeDiskObjects::Change;

Result<meta::ChangeDiskObjects> disk_change_in(const Request& r) {
  const auto* named = std::find(std::begin(meta::kDiskChanges) + 1, std::end(meta::kDiskChanges), r.text("change"));
  if (named == std::end(meta::kDiskChanges))
    return {Error::bad_message, "'change' names no change of a tablespace or a log file group"};
  meta::ChangeDiskObjects x{static_cast<DiskVerb>(named - meta::kDiskChanges), std::string(r.text("object")),
                            std::string(r.text("file"))};
  x.logfile_group = r.text("logfile_group");
  x.if_needed = r.number("if_needed") != 0;
  for (const auto& [key, member] : meta::kDiskSizes) {
    if (r.number(key) < 0) return {Error::bad_message, fmt::format("'{}' is negative", key)};
    x.*member = static_cast<std::uint64_t>(r.number(key));
  }
  return x;
}

// `report`: "file_exists=0\nfree_bytes=N\n"
Failure check_file_at(NodeId node, std::string_view report, const meta::ChangeDiskObjects& x) {
  const std::uint64_t needed = x.change > DiskVerb::add_datafile ? 0 : x.bytes != 0 ? x.bytes : meta::kInitialSize;
  for (const std::string_view line : split_words(report, "\n")) {
    if (line == "file_exists=1")
      return {Error::disk_object_exists, fmt::format("file '{}' exists already on node {}", x.file, node)};
    constexpr std::string_view kFree = "free_bytes=";
    std::int64_t free = 0;
    if (!line.starts_with(kFree) || !parse_number(line.substr(kFree.size()), &free)) continue;
    if (needed <= static_cast<std::uint64_t>(free)) continue;
    return {Error::not_enough_disk_space,
            fmt::format("data file '{}' needs {}, and the disk of node {} has {} free", x.file,
                        view::show_bytes(needed), node, view::show_bytes(static_cast<std::uint64_t>(free)))};
  }
  return {};
}

}  // namespace

void ndb_change_disk_objects(Context& context, Session& s, const Request& r) {
  const auto x = disk_change_in(r);
  if (!x) return context.complain(s, r, x.failure());
  meta::Catalog after = *context.seen;
  const bool changes = apply(&after, after.version + 1, {{}, 0, *x}).changed;  // else the log gives the reason
  if (changes && x->change == DiskVerb::drop_datafile && !after.disk.space(x->name)->files.empty()) {
    if (Failure f = check_room_without_file(after, *after.disk.space(x->name), last_reports(context)))
      return context.complain(s, r, f);
  }
  const bool adds = after.disk.has_file(x->file) && !context.seen->disk.has_file(x->file);
  if (!adds) return change(context, s, r, *x);
  ask_nodes(context, s, r, all_nodes(context, meta::NodeType::data), "file " + x->file);
}

void finish_disk_change(Context& context, Session& s, Waiting& w) {
  const Request r = w.request;
  const auto x = disk_change_in(r);
  for (const auto& [node, report] : w.gather->files) {
    if (Failure f = check_file_at(node, report, *x)) return context.complain(s, r, f);
  }
  s.busy = false;
  change(context, s, r, *x);
}

}  // namespace ndb::mgmt
