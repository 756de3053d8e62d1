#include "backup_remote.h"

#include "admin/config.h"
#include "archive/download.h"
#include "archive/part_files.h"
#include "feed/backup_reader.h"
#include "view/json_records.h"

namespace ndb::cli {

Result<bool> upload_parts(Tool& tool, RemoteParts& parts, archive::Manifest manifest, const archive::Remote& remote) {
  const auto stored = archive::list_backups(remote, manifest.cluster);
  if (!stored) return stored.failure();
  for (const archive::Manifest& other : stored->usable) {
    if (other.path("") == manifest.path("")) return false;
  }
  const auto config = admin::read_config(tool);
  if (!config) return config.failure();
  const auto recipient = feed::PartReader(parts.front()).recipient();
  if (!recipient) return recipient.failure();
  manifest.encrypted = !recipient->empty();
  manifest.bytes = tar_size(parts);
  const auto tar = [&](const archive::Sink& sink) { return write_tar(parts, manifest.started_s, sink); };
  if (Failure failure = archive::upload_backup(remote, manifest, tar, config->text, {true, *recipient})) return failure;
  return true;
}

void print_remote_backups(const Tool& tool, const std::vector<archive::Manifest>& backups) {
  if (tool.json()) {
    text::Json j;
    j.object().member("format_version", 1).member("changed", false);
    view::write_json(j.name("backups"), backups);
    return print_line(j.end_object().text());
  }
  const bool people = tool.format() == Format::table;
  if (people && backups.empty()) return print_line("there is no backup in this remote");
  Table table({"id", "cluster", "ended", "tables", "rows", "size", "epoch"});
  for (const archive::Manifest& b : backups) {
    table.row({std::to_string(b.id), b.cluster, show_when(b.ended_s), b.partial ? "some" : "all",
               people ? show_count(b.rows) : std::to_string(b.rows),
               people ? show_bytes(b.bytes) : std::to_string(b.bytes), std::to_string(b.epoch)});
  }
  table.print(tool.format());
}

Result<ArchiveReach> verify_remote(const archive::Remote& remote, const archive::Manifest& backup, Bytes passphrases) {
  archive::Download download(remote);
  if (Failure failure = download.get_config(backup, passphrases).failure()) return failure;
  if (Failure failure = download.get_backup(backup, feed::PointInTime{})) return failure;
  auto parts = archive::find_parts(download.file_of(backup.path(archive::kTarSuffix)));
  if (!parts) return parts.failure();
  feed::BackupReader reader;
  for (archive::FilePart& part : *parts) reader.add(part);
  if (Failure failure = verify_backup(reader, passphrases)) return failure;
  feed::ArchiveReplay replay(reader.about().cluster, reader.epoch(), {},
                             [](const feed::EntryHead&, Bytes) { return Failure{}; });
  if (Failure failure = archive::replay_segments(download.archive(), passphrases, &replay)) return failure;
  return ArchiveReach{replay.epoch(), replay.time_ms(), replay.gap() || !download.cut_end().empty()};
}

}  // namespace ndb::cli
