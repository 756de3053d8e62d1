// Which backup of a remote is restored.
#pragma once
#include "archive/remote_backups.h"
#include "cli/tool.h"

namespace ndb::restore {

struct WantedBackup {
  std::string cluster;   // empty: the only one that has such a backup
  std::uint64_t id = 0;  // 0: the newest one before the point, preferably of all tables
  std::optional<feed::PointInTime> until;
};

Result<archive::Manifest> choose_backup(const cli::Tool& tool, const archive::Remote& remote,
                                        const WantedBackup& wanted);

}  // namespace ndb::restore
