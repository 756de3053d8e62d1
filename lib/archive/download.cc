#include "archive/download.h"

#include <cstdio>

#include "archive/part_files.h"
#include "archive/remote_backups.h"
#include "base/hash.h"
#include "base/text.h"
#include "view/numbers.h"

namespace ndb::archive {

bool is_damage(const Failure& failure) {
  constexpr Error kKinds[] = {Error::verify_failed, Error::bad_message, Error::no_such_backup, Error::no_such_node,
                              Error::wrong_cluster};
  return std::ranges::count(kKinds, failure.error) != 0;
}

Failure Download::get(const std::vector<std::string>& paths, std::uint64_t bytes) {
  constexpr const char* kPrefix = "ndb-download.";
  const std::string parent = directory_for_copies();
  if (scratch_.path().empty()) {
    os::ScratchDirectory::remove_abandoned(parent, kPrefix);
    if (Failure failure = scratch_.make(parent, kPrefix)) return failure;
  }
  const auto room = os::free_bytes(parent);
  if (room && *room < bytes) {
    return {Error::os_failed,
            fmt::format("the download needs {}, and '{}' has {} free; set TMPDIR to another directory",
                        view::show_bytes(bytes), parent, view::show_bytes(*room))};
  }
  Failure failure = remote_.get(paths, scratch_.path());
  if (!failure || failure.text.find("no space left") != std::string::npos) return failure;
  const bool answers = static_cast<bool>(remote_.list(paths.front().substr(0, paths.front().find('/') + 1)));
  return answers ? Failure{Error::no_such_backup, failure.sentence()} : failure;
}

Failure Download::missing(const std::string& path) const {
  return {Error::no_such_backup, fmt::format("'{}' is missing", remote_.place_of(path))};
}

Failure Download::check_tar(const Manifest& backup) const {
  const std::string path = backup.path(kTarSuffix);
  auto tar = FilePart::open(file_of(path));
  if (!tar) return missing(path);
  std::uint32_t checksum = 0;
  for (std::uint64_t at = 0; at < tar->size(); at += feed::kBlockBytes) {
    const auto piece = tar->read(at, std::min<std::uint64_t>(feed::kBlockBytes, tar->size() - at));
    if (!piece) return piece.failure();
    checksum = crc32c(*piece, checksum);
  }
  const std::string place = remote_.place_of(path);
  if (tar->size() != backup.bytes || checksum != backup.crc32c)
    return {Error::verify_failed,
            fmt::format("'{}' is damaged or of another backup: it does not match its manifest", place)};
  auto parts = find_parts(file_of(path));  // they may have been damaged before the upload
  if (!parts) return parts.failure();
  for (FilePart& part : *parts) {
    if (const Failure failure = check_part(part))
      return {failure.error, fmt::format("in '{}', {}", place, failure.sentence())};
  }
  return {};
}

Failure Download::get_backup(const Manifest& backup) {
  if (Failure failure = get({backup.path(kTarSuffix)}, backup.bytes)) return failure;
  return check_tar(backup);
}

void Download::remove_backup(const Manifest& backup) const { (void)os::remove_file(file_of(backup.path(kTarSuffix))); }

Failure Download::get_archive(const Manifest& backup, feed::PointInTime until) {
  auto segments = list_segments(remote_, backup.cluster, &cut_end_);
  if (!segments) return segments.failure();
  segments_ = std::move(*segments);
  return get_segments(backup.cluster, chain_of(segments_, backup.epoch, until));
}

Failure Download::get_segments(const std::string& cluster, const std::vector<RemoteSegment>& segments) {
  std::vector<std::string> paths;
  std::uint64_t bytes = 0;
  for (const RemoteSegment& segment : segments) {
    paths.push_back(archive_folder(cluster) + segment.name());
    bytes += segment.bytes;
  }
  Failure unread = get(paths, bytes);
  if (unread && !is_damage(unread)) return unread;
  if (Failure failure = os::make_directories(archive())) return failure;
  for (const RemoteSegment& segment : segments) {
    const std::string path = archive_folder(cluster) + segment.name();
    const std::string local = archive() + "/" + feed::segment_file(segment.after);
    if (std::rename(file_of(path).c_str(), local.c_str()) != 0 && !unread) unread = missing(path);
  }
  return unread;
}

Failure Download::check_config(const Manifest& backup) {
  const std::string path = backup.path(kConfigSuffix);
  if (Failure failure = get({path})) return failure;
  const auto file = FilePart::open(file_of(path));
  if (!file) return missing(path);
  FilePart named = file->slice(remote_.place_of(path), 0, file->size());
  return feed::PartReader(named).check_blocks();
}

Result<std::string> Download::get_config(const Manifest& backup, Bytes passphrases) {
  const std::string path = backup.path(kConfigSuffix);
  if (Failure failure = get({path})) return failure;
  const auto file = FilePart::open(file_of(path));
  if (!file) return missing(path);
  FilePart named = file->slice(remote_.place_of(path), 0, file->size());
  feed::PartReader reader(named);
  if (Failure failure = reader.open(passphrases)) return failure;
  if (reader.blocks().empty()) return {Error::bad_message, named.name() + " is damaged"};
  const auto text = reader.read(reader.blocks().front());
  if (!text) return text.failure();
  return std::string(*text);
}

}  // namespace ndb::archive
