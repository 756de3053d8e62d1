#include "backup_parts.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "archive/part_files.h"
#include "base/text.h"
#include "feed/backup_reader.h"
#include "feed/tar.h"
#include "os/files.h"

namespace ndb::cli {

Failure check_parts(const PartSources& parts) {
  for (feed::PartSource* part : parts) {
    if (Failure f = archive::check_part(*part)) return f;
  }
  return {};
}

std::uint64_t written_ms(const PartSources& parts) {
  std::uint64_t first_ms = UINT64_MAX;
  for (feed::PartSource* part : parts) {
    const auto time_ms = feed::PartReader(*part).written_ms();
    if (!time_ms) return 0;
    first_ms = std::min(first_ms, *time_ms);
  }
  return parts.empty() ? 0 : first_ms;
}

Failure verify_parts(const PartSources& parts, Bytes passphrase) {
  feed::BackupReader reader;
  for (feed::PartSource* part : parts) reader.add(*part);
  if (Failure f = reader.open(0, passphrase)) return f;
  if (Failure f = reader.check()) return f;
  for (const auto& [id, table] : reader.tables()) {
    const feed::Rewrite rewrite = reader.rewrite(id);
    if (rewrite == feed::Rewrite::none || rewrite == feed::Rewrite::filling) continue;  // a restore leaves that one out
    return {Error::verify_failed,
            fmt::format("the backup may have part of a statement that was rewriting table '{}'; make a new one",
                        table.name)};
  }
  return reader.read_changes();
}

std::uint64_t tar_size(const RemoteParts& parts) {
  std::uint64_t size = 2 * feed::kTarBlock;
  for (const RemotePart& part : parts) size += feed::kTarBlock + part.size() + feed::tar_padding(part.size());
  return size;
}

Failure write_tar(RemoteParts& parts, std::int64_t time_s, const archive::Sink& sink) {
  for (RemotePart& part : parts) {
    if (part.has_copy()) (void)feed::PartReader(part).check_blocks();  // which turns to an intact one
    const std::uint64_t size = part.size();
    if (Failure f = sink(feed::tar_header({part.path(), size}, time_s))) return f;
    for (std::uint64_t at = 0; at < size; at += limits::kFileReadBytes) {
      const auto piece = part.read(at, std::min<std::uint64_t>(limits::kFileReadBytes, size - at));
      if (Failure f = piece ? sink(*piece) : piece.failure()) return f;
    }
    if (Failure f = sink(std::string(feed::tar_padding(size), '\0'))) return f;
  }
  return sink(std::string(2 * feed::kTarBlock, '\0'));
}

static Failure write_tar(RemoteParts& parts, std::int64_t time_s, int fd, const std::string& path) {
  return write_tar(parts, time_s, [&](Bytes piece) { return os::write_all(fd, piece, path); });
}

Failure fetch_parts(RemoteParts& parts, std::int64_t time_s, const std::string& path) {
  if (path == "-") return write_tar(parts, time_s, STDOUT_FILENO, "standard output");
  // A device, a pipe or a symbolic link is written through, not replaced.
  if (struct stat s{}; ::lstat(path.c_str(), &s) == 0 && !S_ISREG(s.st_mode)) {
    const os::Fd special(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0640));
    return special ? write_tar(parts, time_s, special.get(), path) : os::os_failure("open", path, errno);
  }
  const std::string unfinished = path + ".new";
  const os::Fd file(::open(unfinished.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0640));
  if (!file) return os::os_failure("create", path, errno);
  Failure f = write_tar(parts, time_s, file.get(), path);
  if (!f && (::fsync(file.get()) != 0 || ::rename(unfinished.c_str(), path.c_str()) != 0))
    f = os::os_failure("write", path, errno);
  if (f) (void)os::remove_file(unfinished);
  if (!f) (void)os::sync_directory(std::filesystem::absolute(path).parent_path());  // it may not be readable
  return f;
}

}  // namespace ndb::cli
