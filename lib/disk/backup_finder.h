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
  BackupFinder(std::string base, NodeId node) : base_(std::move(base)), node_(node) {}  // `base`: BackupDataDir

  // The first call begins a search on a thread, and a later one with the same arguments gets its result, once.
  // `directory`: a shared one, or empty. `own`: only the parts of this node count.
  // The result is the size of the files, in which an empty one counts as a byte.
  std::optional<std::uint64_t> find(std::uint64_t backup, const std::string& directory, bool own);

 private:
  struct Search {
    std::atomic<Time> ended{kNever};
    std::uint64_t bytes = 0;  // valid once it has ended
  };

  std::string base_;
  NodeId node_;
  std::map<std::string, std::shared_ptr<Search>> searches_;  // by the start of the paths that count
};

}  // namespace ndb::os
