#include "disk/set_aside.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "disk/direct_file.h"
#include "os/files.h"

namespace ndb::os {
namespace {

constexpr const char *kSetName = "set-aside", *kMovingName = "set-aside.new", *kRemovingName = "set-aside.old";

std::uint64_t allocated_bytes(const std::string& path) {
  struct stat s {};
  return ::lstat(path.c_str(), &s) == 0 ? static_cast<std::uint64_t>(s.st_blocks) * 512 : 0;
}

Failure remove_tree(const std::string& path) {
  std::error_code e;
  std::filesystem::remove_all(path, e);
  return e ? os_failure("remove", path, e.value()) : Failure{};
}

// The space of the zeros in a file, which `release` gives back to the file system. The content stays the same.
std::uint64_t space_of_zeros(const std::string& path, bool release) {
  constexpr std::size_t kPiece = std::size_t{256} << 10;
  constexpr int kPunch = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
  const Fd fd(::open(path.c_str(), O_RDWR | O_CLOEXEC));
  struct stat s {};
  if (!fd || ::fstat(fd.get(), &s) != 0) return 0;
  const auto size = static_cast<std::uint64_t>(s.st_size);
  std::uint64_t used = 0;
  std::string buffer;
  for (std::uint64_t at = 0; at < size; at += kPiece) {
    if (hole_at(fd.get(), at, kPiece) < kPiece) {
      const auto piece = read_piece(nullptr, fd.get(), path, at, kPiece, &buffer);
      if (!piece || piece->find_first_not_of('\0') != Bytes::npos) {
        used += kPiece;
        continue;
      }
    }
    if (release && ::fallocate(fd.get(), kPunch, static_cast<off_t>(at), kPiece) != 0) return 0;
  }
  const std::uint64_t allocated = static_cast<std::uint64_t>(s.st_blocks) * 512;
  return allocated - std::min(allocated, used);
}

std::uint64_t unused_redo(const std::string& directory, bool release) {
  std::uint64_t bytes = 0;
  const auto workers = worker_directories(directory);
  for (const std::string& worker : workers.value_or()) {
    const std::filesystem::path files = std::filesystem::path(directory) / worker;
    const auto names = list_directory(files);
    for (const std::string& name : names.value_or()) {
      if (name.starts_with("redo.")) bytes += space_of_zeros(files / name, release);
    }
  }
  return bytes;
}

}  // namespace

bool SetAside::is_its_name(const std::string& name) {
  return name == kSetName || name == kMovingName || name == kRemovingName;
}
std::string SetAside::path() const { return directory_.path + "/" + kSetName; }
bool SetAside::interrupted() const { return exists(directory_.path + "/" + kMovingName); }

std::uint64_t SetAside::bytes() const {
  std::uint64_t sum = 0;
  std::error_code e;
  for (std::filesystem::recursive_directory_iterator i(path(), e), end; !e && i != end; i.increment(e))
    sum += allocated_bytes(i->path());
  return sum;
}

std::uint64_t SetAside::bytes_gained() const { return bytes() + unused_redo(directory_.path, false); }

Failure SetAside::move() const {
  const std::filesystem::path from = directory_.path, moving = from / kMovingName;
  if (Failure f = make_directories(moving)) return f;
  const auto names = list_directory(from);
  if (!names) return names.failure();
  for (const std::string& name : *names) {
    if (!directory_.is_ours(name) || name == kept_) continue;
    // An earlier release may have made new files since the move was interrupted.
    const int error = exists(moving / name)                                           ? EEXIST
                      : ::rename((from / name).c_str(), (moving / name).c_str()) != 0 ? errno
                                                                                      : 0;
    if (error != 0) return os_failure("move '" + (from / name).string() + "' into", moving.string(), error);
  }
  if (Failure f = sync_directory(moving)) return f;
  if (Failure f = remove()) return f;
  if (::rename(moving.c_str(), path().c_str()) != 0) return os_failure("rename", moving.string(), errno);
  if (Failure f = sync_directory(from)) return f;
  unused_redo(path(), true);
  return {};
}

// By way of another name, so that a crash leaves no half of a set.
Failure SetAside::remove() const {
  const std::string removing = directory_.path + "/" + kRemovingName;
  if (Failure f = remove_tree(removing)) return f;
  if (::rename(path().c_str(), removing.c_str()) != 0 && errno != ENOENT) return os_failure("remove", path(), errno);
  if (Failure f = sync_directory(directory_.path)) return f;
  return remove_tree(removing);
}

}  // namespace ndb::os
