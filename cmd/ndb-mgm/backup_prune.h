// Removes old backups from the cluster, and the segments of a local archive that only they need.
#pragma once
#include "backup_own.h"

namespace ndb::cli {

struct PruneOptions {
  std::uint64_t keep = 0;           // of each place and each choice of tables
  std::string directory;            // of the archive, and of backups; those in other shared directories stay
  bool spares_directories = false;  // ... even without `directory`
  ChangeOptions change;
};

struct Removed {
  std::vector<std::uint64_t> backups;
  std::size_t archive_files = 0;
  std::uint64_t kept = 0;
  bool is_held_up = false;  // a backup that the cluster does not list keeps the whole archive

  bool empty() const { return backups.empty() && archive_files == 0; }
  std::string words() const;  // "backups 1, 2 and 3 files of the archive"
};

// Before it removes a backup, it reads newer ones of its kind until one is intact.
Result<Removed> prune_cluster(Tool& tool, OwnBackups& own, PruneOptions options);

}  // namespace ndb::cli
