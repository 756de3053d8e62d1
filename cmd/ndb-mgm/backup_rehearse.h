// `ndb-mgm backup rehearse`: restores a backup and its archive into a temporary sandbox, and tells the cluster whether
// that has worked. It only reads the cluster and the backup's place.
#pragma once
#include "admin/protection.h"
#include "cli/tool.h"

namespace ndb::cli {

struct RehearsalOptions {
  std::uint64_t backup = 0;       // 0: the newest one of all tables
  std::string directory, remote;  // both empty: wherever that is
  std::string cluster;            // whose backup in the remote; empty: this cluster's
  std::string passphrases;
  bool dry_run = false;
};

int rehearse_backup(Tool& tool, Notebook& notebook, const RehearsalOptions& options);  // returns an exit status

}  // namespace ndb::cli
