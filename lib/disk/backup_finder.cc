#include "disk/backup_finder.h"

#include <algorithm>
#include <filesystem>
#include <thread>

#include "disk/backup_directory.h"
#include "os/files.h"

namespace ndb::os {

std::optional<std::uint64_t> BackupFinder::find(std::uint64_t backup, const std::string& directory, bool own) {
  constexpr std::size_t kSearchesMax = 16;
  constexpr Time kResultKept = 500 * kMillisecond;  // then its asker has given up
  const Time stale = monotonic_now() - kResultKept;
  std::erase_if(searches_, [&](const auto& s) { return s.second->ended < stale; });

  const std::string folder = BackupDirectory::folder_of(base_, directory, backup);
  std::string prefix = own ? feed::file_of({backup, 0, node_, 0}) : "";
  prefix.resize(prefix.rfind('.') + 1);  // of any worker
  const std::string key = folder + "/" + prefix;
  if (const auto known = searches_.find(key); known != searches_.end()) {
    if (known->second->ended == kNever) return std::nullopt;
    return searches_.extract(known).mapped()->bytes;
  }
  if (searches_.size() == kSearchesMax) return std::nullopt;
  const auto search = searches_[key] = std::make_shared<Search>();
  // Detached, so that a mount that hangs cannot keep the process from ending.
  std::thread([search, folder, prefix] {
    const auto names = list_directory(folder);
    for (const std::string& name : names ? *names : std::vector<std::string>()) {
      if (!name.starts_with(prefix)) continue;
      std::error_code unreadable;
      const std::uint64_t size = std::filesystem::file_size(std::filesystem::path(folder) / name, unreadable);
      search->bytes += unreadable || size == 0 ? 1 : size;
    }
    search->ended = monotonic_now();
  }).detach();
  return std::nullopt;
}

}  // namespace ndb::os
