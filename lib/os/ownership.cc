#include "os/ownership.h"

#include <fcntl.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "os/files.h"

namespace ndb::os {
namespace {

bool uses_files_as_root() { return ::geteuid() == 0 && ::setfsuid(static_cast<uid_t>(-1)) == 0; }

void use_files_as(uid_t user, gid_t group) {
  ::setfsgid(group);
  ::setfsuid(user);
}

bool belongs_to_group(const struct stat& directory) {
  return directory.st_uid == 0 && directory.st_gid != 0 && (directory.st_mode & S_IRWXG) == S_IRWXG;
}

// The group may then write what it may read.
void share_with_group(const Fd& opened, const struct stat& now, gid_t group) {
  if ((now.st_mode & S_IRGRP) == 0 || ::fchown(opened.get(), 0, group) != 0) return;
  const mode_t inherited = S_ISDIR(now.st_mode) ? S_ISGID : 0;
  (void)::fchmod(opened.get(), (now.st_mode & ACCESSPERMS) | S_IWGRP | inherited);
}

}  // namespace

AsOwnerOf::AsOwnerOf(std::string directory) {
  if (!uses_files_as_root()) return;
  std::error_code ignored;
  std::filesystem::path nearest = std::filesystem::absolute(std::move(directory), ignored);
  struct stat owner {};
  while (::stat(nearest.c_str(), &owner) != 0 && nearest.has_relative_path()) nearest = nearest.parent_path();
  const bool belongs_to_user = owner.st_uid != 0 && (owner.st_mode & S_IRWXU) == S_IRWXU;
  if (!belongs_to_user && !belongs_to_group(owner)) return;
  use_files_as(owner.st_uid, owner.st_gid);
  has_switched_ = is_directory(nearest);  // a parent may keep that user out
  if (!has_switched_) use_files_as(0, ::getegid());
}

AsOwnerOf::~AsOwnerOf() {
  if (has_switched_) use_files_as(0, ::getegid());
}

// The directory's owner may have planted a link to a file of root's.
void give_to_owner_of_directory(const std::string& path) {
  if (!uses_files_as_root()) return;
  const Fd directory(::open(parent_of(path).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const std::string name = std::filesystem::path(path).filename();
  const Fd opened(::openat(directory.get(), name.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  struct stat owner {};
  struct stat now {};
  if (!opened || ::fstat(directory.get(), &owner) != 0 || ::fstat(opened.get(), &now) != 0) return;
  const bool is_plain = S_ISDIR(now.st_mode) || (S_ISREG(now.st_mode) && now.st_nlink == 1);
  if (!is_plain || now.st_uid != 0) return;
  if (belongs_to_group(owner)) return share_with_group(opened, now, owner.st_gid);
  if (owner.st_uid == 0) return;
  [[maybe_unused]] const int unchanged = ::fchown(opened.get(), owner.st_uid, owner.st_gid);
}

Failure make_directories_for_owner(const std::string& path) {
  const AsOwnerOf owner(path);
  std::filesystem::path part;
  for (const std::filesystem::path& name : std::filesystem::path(path)) {
    part /= name;
    if (is_directory(part)) continue;
    if (Failure failure = make_directories(part)) return failure;
    give_to_owner_of_directory(part);
  }
  return {};
}

}  // namespace ndb::os
