// Finds out whether a backup has files, without blocking its caller: backups often lie on a network mount, which may
// hang.
#pragma once
#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/ids.h"

namespace ndb::os {

class BackupFinder {
 public:
  using Sizes = std::map<std::string, std::uint64_t>;  // of the files in a backup's folder, by their names

  explicit BackupFinder(std::string base) : base_(std::move(base)) {}  // BackupDataDir

  // The first call begins a search on a thread, and a later one with the same arguments gets its result, once.
  // `directory`: a shared one, or empty.
  std::optional<Sizes> find(std::uint64_t backup, const std::string& directory);

 private:
  struct Search {
    std::atomic<Time> ended{kNever};
    Sizes sizes;  // valid once it has ended
  };

  std::string base_;
  std::map<std::string, std::shared_ptr<Search>> searches_;  // by folder
};

}  // namespace ndb::os
