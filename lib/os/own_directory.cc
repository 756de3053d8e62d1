#include "os/own_directory.h"

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "os/files.h"

namespace ndb::os {

Failure check_access(const std::string& what, const std::string& path) {
  if (exists(path) && !is_directory(path)) return {Error::os_failed, what + " '" + path + "' is not a directory"};
  if (::access(path.c_str(), R_OK | W_OK | X_OK) == 0) return {};
  return os_failure("write in " + what, path, errno);
}

Failure check_owner(const std::string& directory, const std::string& unit) {
  constexpr uid_t kFirstPerson = 1000;
  struct stat s {};
  if (::geteuid() != 0 || ::stat(directory.c_str(), &s) != 0 || s.st_uid == 0 || s.st_uid >= kFirstPerson) return {};
  const passwd* owner = ::getpwuid(s.st_uid);
  if (owner == nullptr) return {};
  return {Error::os_failed, "directory '" + directory + "' belongs to the user " + owner->pw_name +
                                ", who could not use root's files; run this as that user, or use 'systemctl start " +
                                unit + "'"};
}

Failure check_place(const std::string& what, const std::string& file) {
  const std::string directory = std::filesystem::path(file).parent_path().string();
  return check_access("the directory of " + what, directory.empty() ? "." : directory);
}

Failure check_contents(const OwnDirectory& d, const std::string& advice) {
  if (!exists(d.path)) return {};
  auto names = list_directory(d.path);
  if (!names) return names.failure();
  auto foreign = std::find_if(names->begin(), names->end(), [&](const std::string& n) { return !d.is_ours(n); });
  if (foreign == names->end() || std::any_of(names->begin(), names->end(), d.is_ours)) return {};
  return {Error::os_failed,
          "directory '" + d.path + "' holds files of another program ('" + *foreign + "'): " + advice};
}

Failure remove_contents(const OwnDirectory& d, const std::string& kept) {
  auto names = list_directory(d.path);
  if (!names) return names.failure();
  // The key goes last: without it, nobody could tell whose files a crash has left.
  std::stable_partition(names->begin(), names->end(), [](const std::string& name) { return !name.ends_with(".key"); });
  for (const std::string& name : *names) {
    if (!d.is_ours(name) || name == kept) continue;
    std::error_code e;
    std::filesystem::remove_all(d.path + "/" + name, e);
    if (e) return {Error::os_failed, "cannot remove '" + d.path + "/" + name + "': " + e.message()};
  }
  return sync_directory(d.path);
}

Result<std::vector<std::string>> worker_directories(const std::string& file_system_path) {
  auto names = list_directory(file_system_path);
  if (!names) return names.failure();
  std::vector<std::pair<int, std::string>> found;
  for (const std::string& name : *names) {
    const bool digits =
        name.size() > 1 && name.size() < 5 && name.find_first_not_of("0123456789", 1) == std::string::npos;
    if (digits && name[0] == 'w') found.emplace_back(std::stoi(name.substr(1)), name);
  }
  std::sort(found.begin(), found.end());
  std::vector<std::string> out;
  for (auto& f : found) out.push_back(std::move(f.second));
  return out;
}

}  // namespace ndb::os
