// Which backup of a remote is restored.
#pragma once
#include "archive/download.h"
#include "archive/remote_backups.h"
#include "cli/tool.h"

namespace ndb::restore {

struct WantedBackup {
  std::string cluster;   // empty: the only one that has such a backup
  std::uint64_t id = 0;  // 0: the newest one before the point, preferably of all tables
  std::optional<feed::PointInTime> until;
  bool needs_all_tables = true;
};

// The first is the one to restore. The archive can lead from the others to the same point, should that one be damaged.
Result<std::vector<archive::Manifest>> choose_backups(const cli::Tool& tool, const archive::Remote& remote,
                                                      const WantedBackup& wanted);
Result<std::string> newest_config(const cli::Tool& tool, const std::vector<archive::Manifest>& backups,
                                  Bytes passphrases,
                                  archive::Download* download);  // that is intact
// Downloads the first that is intact, and returns it.
Result<archive::Manifest> download_intact(const cli::Tool& tool, const std::vector<archive::Manifest>& backups,
                                          const WantedBackup& wanted, archive::Download* download);

}  // namespace ndb::restore
