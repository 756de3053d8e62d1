#include "os/scratch_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>

namespace ndb::os {
namespace {

constexpr std::string_view kRandomPart = "XXXXXX";
constexpr const char* kScratchMark = "/.scratch";  // made once the directory is locked

Fd open_scratch(const std::string& path) {
  return Fd(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
}

void remove_scratch(const std::string& path) {
  std::error_code ignored;  // the next process tries again
  std::filesystem::remove_all(path, ignored);
}

}  // namespace

Failure ScratchDirectory::make(const std::string& parent, const std::string& prefix) {
  remove();
  std::string name = parent + "/" + prefix + std::string(kRandomPart);
  if (::mkdtemp(name.data()) == nullptr) return os_failure("create", name, errno);
  path_ = name;
  lock_ = open_scratch(path_);
  if (!lock_) return os_failure("open", path_, errno);
  // On a file system without locks, it stays unmarked.
  return ::flock(lock_.get(), LOCK_EX | LOCK_NB) == 0 ? append_file(path_ + kScratchMark, "") : Failure{};
}

void ScratchDirectory::remove() {
  if (!path_.empty()) remove_scratch(path_);
  path_.clear();
  lock_.reset();
}

void ScratchDirectory::remove_abandoned(const std::string& parent, const std::string& prefix, Time unmarked_age) {
  const auto names = list_directory(parent);
  if (!names) return;
  for (const std::string& name : *names) {
    if (!name.starts_with(prefix) || name.size() != prefix.size() + kRandomPart.size()) continue;
    const std::string path = std::filesystem::path(parent) / name;
    const Fd directory = open_scratch(path);
    struct stat status {};
    if (!directory || ::fstat(directory.get(), &status) != 0 || status.st_uid != ::geteuid()) continue;
    const bool old = unix_now_ns() / kSecond - status.st_mtime > unmarked_age / kSecond;
    if ((old || exists(path + kScratchMark)) && ::flock(directory.get(), LOCK_EX | LOCK_NB) == 0) remove_scratch(path);
  }
}

std::string ScratchDirectory::usual_parent() {
  const char* named = std::getenv("TMPDIR");
  return named != nullptr && *named != '\0' ? named : "/tmp";
}

}  // namespace ndb::os
