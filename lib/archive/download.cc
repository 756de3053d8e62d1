#include "archive/download.h"

#include <cstdio>

#include "archive/part_files.h"
#include "archive/remote_backups.h"
#include "base/hash.h"
#include "base/text.h"
#include "view/numbers.h"

namespace ndb::archive {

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
  return remote_.get(paths, scratch_.path());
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
  if (tar->size() == backup.bytes && checksum == backup.crc32c) return {};
  return {Error::verify_failed,
          fmt::format("'{}' is damaged or of another backup: it does not match its manifest", remote_.place_of(path))};
}

Failure Download::get_backup(const Manifest& backup, const std::optional<feed::PointInTime>& until) {
  std::vector<RemoteSegment> chain;
  if (until) {
    const auto segments = list_segments(remote_, backup.cluster, &cut_end_);
    if (!segments) return segments.failure();
    chain = chain_of(*segments, backup.epoch, *until);
  }
  std::vector<std::string> paths{backup.path(kTarSuffix)};
  std::uint64_t bytes = backup.bytes;
  for (const RemoteSegment& segment : chain) {
    paths.push_back(archive_folder(backup.cluster) + segment.name());
    bytes += segment.bytes;
  }
  if (Failure failure = get(paths, bytes)) return failure;
  if (Failure failure = os::make_directories(archive())) return failure;
  for (const RemoteSegment& segment : chain) {
    const std::string path = archive_folder(backup.cluster) + segment.name();
    const std::string local = archive() + "/" + feed::segment_file(segment.after);
    if (std::rename(file_of(path).c_str(), local.c_str()) != 0) return missing(path);
  }
  return check_tar(backup);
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
