#include "os/private_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <vector>

#include "base/text.h"
#include "os/files.h"
#include "os/users.h"

namespace ndb::os {
namespace {

mode_t private_mask() {
  static const bool group_may_read = runs_in_server_group();
  return group_may_read ? S_IRWXO : S_IRWXG | S_IRWXO;
}

Failure narrow_mode(const std::string& path, const struct stat& status) {
  const mode_t mask = status.st_gid == ::getegid() ? private_mask() : S_IRWXO;
  if ((status.st_mode & mask) == 0) return {};
  const Fd file(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  if (file && ::fchmod(file.get(), status.st_mode & ALLPERMS & ~mask) == 0) return {};
  if (errno == ENOENT) return {};
  return os_failure("keep other users from reading", path, errno);
}

// Whoever uses a directory that cannot be listed reports that.
std::vector<std::string> listable_names(const std::string& directory) {
  Result<std::vector<std::string>> names = list_directory(directory);
  if (!names) return {};
  return std::move(*names);
}

}  // namespace

void create_files_privately() { ::umask(::umask(0) | private_mask()); }

Failure make_private(const std::string& path) {
  std::vector<std::string> pending{path};
  while (!pending.empty()) {
    const std::string next = std::move(pending.back());
    pending.pop_back();
    struct stat status {};
    if (::lstat(next.c_str(), &status) != 0 || status.st_uid != ::geteuid()) continue;
    if (!S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode)) continue;
    if (Failure failure = narrow_mode(next, status)) return failure;
    if (!S_ISDIR(status.st_mode)) continue;
    for (const std::string& name : listable_names(next)) pending.push_back(fmt::format("{}/{}", next, name));
  }
  return {};
}

Failure make_server_files_private(const std::string& directory, NodeId id) {
  const std::string stem = fmt::format("ndb_{}", id);
  for (const std::string& name : listable_names(directory)) {
    if (name.substr(0, name.find_first_of("_.", stem.size())) != stem) continue;
    if (Failure failure = make_private(fmt::format("{}/{}", directory, name))) return failure;
  }
  return {};
}

}  // namespace ndb::os
