#include "os/sandbox.h"

#include <sys/statvfs.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <initializer_list>

#include "base/shell_word.h"
#include "base/text.h"
#include "os/daemon.h"
#include "os/users.h"

namespace ndb::os {
namespace {

struct VisiblePart {
  std::filesystem::path existing, whole;
};

// Follows symbolic links, also those that lead to a hidden place.
VisiblePart visible_part(const std::string& path) {
  constexpr int kLinksMax = 16;
  std::error_code unused;
  VisiblePart p{{}, std::filesystem::absolute(path, unused)};
  for (int links = 0; links < kLinksMax; links++) {
    p.existing = p.whole = std::filesystem::weakly_canonical(p.whole, unused);
    while (p.existing.has_relative_path() &&
           !std::filesystem::exists(std::filesystem::symlink_status(p.existing, unused)))
      p.existing = p.existing.parent_path();
    if (!std::filesystem::is_symlink(p.existing, unused)) break;
    const std::string rest = p.whole.string().substr(p.existing.string().size());
    p.whole = p.existing.parent_path() / std::filesystem::read_symlink(p.existing, unused);
    p.whole += rest;
  }
  return p;
}

}  // namespace

std::string sandbox_advice(const std::string& path, int error, const std::string& otherwise) {
  if (error != EROFS && error != ENOENT) return otherwise;
  const char* unit = std::getenv("NDB_UNIT");
  if (unit == nullptr || path.empty()) return otherwise;
  const VisiblePart p = visible_part(path);
  struct statvfs mount {};
  if (::statvfs(p.existing.c_str(), &mount) != 0 || (mount.f_flag & ST_RDONLY) == 0) return otherwise;
  const auto below = [&](std::initializer_list<std::string> tops) {
    return std::ranges::any_of(tops, [&](const auto& top) { return (p.whole.string() + "/").starts_with(top + "/"); });
  };
  const bool hidden = below({"/home", "/root", "/run/user"});
  if (!hidden && (error != EROFS || !below({"/usr", "/etc", "/boot", "/efi"}))) return otherwise;
  return fmt::format("the systemd unit {}; run 'systemctl edit {}' and add {}={} under [Service]",
                     hidden ? "hides it" : "makes it read-only", shell_word(unit),
                     hidden ? "BindPaths" : "ReadWritePaths", shell_word((hidden ? p.whole : p.existing).string()));
}

Failure check_restart_in_unit() {
  const char* unit = std::getenv("NDB_UNIT");
  if (unit == nullptr || !is_started_again() || !are_users_hidden()) return {};
  return {Error::os_failed,
          fmt::format("PrivateUsers hides the group '{}' from this process; it ends, so that systemd starts {} anew",
                      kServerGroup, unit)};
}

}  // namespace ndb::os
