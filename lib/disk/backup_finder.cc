#include "disk/backup_finder.h"

#include <algorithm>
#include <filesystem>
#include <thread>

#include "disk/backup_directory.h"
#include "os/files.h"

namespace ndb::os {

std::optional<BackupFinder::Sizes> BackupFinder::find(std::uint64_t backup, const std::string& directory) {
  constexpr std::size_t kSearchesMax = 16;
  constexpr Time kResultKept = 500 * kMillisecond;  // then its asker has given up
  const Time stale = monotonic_now() - kResultKept;
  std::erase_if(searches_, [&](const auto& s) { return s.second->ended < stale; });

  const std::string folder = BackupDirectory::folder_of(base_, directory, backup);
  if (const auto known = searches_.find(folder); known != searches_.end()) {
    if (known->second->ended == kNever) return std::nullopt;
    return searches_.extract(known).mapped()->sizes;
  }
  if (searches_.size() == kSearchesMax) return std::nullopt;
  const auto search = searches_[folder] = std::make_shared<Search>();
  // Detached, so that a mount that hangs cannot keep the process from ending.
  std::thread([search, folder] {
    const auto names = list_directory(folder);
    for (const std::string& name : names ? *names : std::vector<std::string>()) {
      std::error_code unreadable;
      const std::uint64_t size = std::filesystem::file_size(std::filesystem::path(folder) / name, unreadable);
      search->sizes[name] = unreadable ? 0 : size;
    }
    search->ended = monotonic_now();
  }).detach();
  return std::nullopt;
}

}  // namespace ndb::os
