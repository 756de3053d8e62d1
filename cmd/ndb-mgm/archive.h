// `ndb-mgm backup archive`: a background process on this host that writes the change feed into DIR/ARCHIVE.
#pragma once
#include "cli/tool.h"
#include "feed/seal.h"

namespace ndb::cli {

struct ArchiveOptions {
  std::string directory;  // of the backups
  feed::SealOptions seal;
  Time lag = 0;
  bool foreground = false, dry_run = false;
};

// Each prints its result and returns the exit status.
int start_archive(Tool& tool, const ArchiveOptions& options);
int stop_archive(Tool& tool, const ArchiveOptions& options);
int show_archive(Tool& tool, const ArchiveOptions& options);
// Removes the segments that end before this epoch.
Failure prune_archive(const std::string& directory, Epoch oldest_backup);

}  // namespace ndb::cli
