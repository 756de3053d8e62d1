#include "admin/tablespaces.h"

#include <cstdlib>

#include "admin/status.h"
#include "base/text.h"
#include "meta/command.h"
#include "meta/names.h"
#include "os/waiting.h"
#include "text/table.h"

namespace ndb::admin {

namespace {

using DiskVerb = meta::ChangeDiskObjects::Change;

constexpr Time kLookAtFiles = 50 * kMillisecond;

// The text protocol cannot carry every name.
Failure check_disk_names(const meta::ChangeDiskObjects& x) {
  for (const std::string* name : {&x.name, &x.logfile_group}) {
    const std::string wrong = name->empty() && name != &x.name ? "" : meta::wrong_name(*name);
    if (!wrong.empty()) return {Error::bad_definition, "the name of a tablespace or log file group " + wrong};
  }
  const std::string wrong = x.file.empty() ? "" : meta::wrong_file_name(x.file);
  return wrong.empty() ? Failure{}
                       : Failure{Error::bad_file_name, fmt::format("file name '{:.300}' {}", x.file, wrong)};
}

Result<bool> file_is_settled(const ClusterStatus& status, const meta::ChangeDiskObjects& x, Version since) {
  const meta::Tablespace* space = status.disk.objects.space(x.name);
  if (space == nullptr) return true;
  const auto file = std::ranges::find_if(space->files, [&](const auto& f) { return meta::same_file(f.name, x.file); });
  if (file == space->files.end()) return true;
  if (x.change == DiskVerb::drop_datafile) return file->closed == 0;  // then it is another file with this name
  for (const NodeStatus& node : status.nodes) {
    if (!node.serves()) continue;
    const auto report = status.disk.nodes.find(node.id);
    if (report == status.disk.nodes.end() || report->second.version < since) return false;
    const wire::DiskReport::File* told = view::file_in(report->second, file->id);  // a diskless node has none
    if (told != nullptr && told->state == wire::DiskReport::FileState::creating) return false;
    if (told == nullptr || told->state != wire::DiskReport::FileState::failed) continue;
    const std::string& trouble = report->second.trouble;
    return Failure{Error::os_failed, fmt::format("node {}: {}; correct that, or drop the file again", node.id,
                                                 trouble.empty() ? "the data file cannot be created" : trouble)};
  }
  return true;
}

}  // namespace

Result<Version> start_disk_change(Client& tool, const meta::ChangeDiskObjects& x) {
  if (Failure f = check_disk_names(x)) return f;
  const auto reply = tool.change("ndb change disk objects", text::write_disk_change(x), {});
  if (!reply) return reply.failure();
  return static_cast<Version>(std::strtoull(reply->value("version").c_str(), nullptr, 10));
}

Result<Version> change_disk_objects(Client& tool, const meta::ChangeDiskObjects& x,
                                    const std::function<bool()>& interrupted) {
  auto version = start_disk_change(tool, x);
  if (!version || x.change > DiskVerb::drop_datafile) return version;
  const char* work = x.change == DiskVerb::drop_datafile ? "emptied" : "created";
  const os::Waiting waiting(fmt::format("until data file '{}' is {}", x.file, work));
  for (;; os::Waiting::sleep(kLookAtFiles)) {
    const auto status = read_status(tool, kChangePatience);
    if (!status) return status.failure();
    const auto settled = status->version < *version ? Result<bool>(false) : file_is_settled(*status, x, *version);
    if (!settled) return settled.failure();
    if (*settled) return status->version;
    if (interrupted && interrupted())
      return {Error::cancelled, fmt::format("interrupted; data file '{}' is still being {}", x.file, work)};
  }
}

}  // namespace ndb::admin
