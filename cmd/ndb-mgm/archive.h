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
  std::string passphrases{};  // one a line: that of `seal`, then earlier ones
};

// Each prints its result and returns the exit status.
inline constexpr std::uint64_t kDefaultLagSeconds = 10;
bool has_archive(const std::string& directory);
std::uint64_t lag_of_archive(const std::string& directory);  // the seconds that its start was given

int start_archive(Tool& tool, const ArchiveOptions& options);
int stop_archive(Tool& tool, const ArchiveOptions& options);
int show_archive(Tool& tool, const ArchiveOptions& options);
Failure check_owner_of_archive(const Tool& tool, const std::string& directory);  // wrong_cluster: it is another one
// Removes the segments that end before this epoch.
Result<std::size_t> prune_archive(const std::string& directory, Epoch oldest_backup, bool dry_run);  // files

}  // namespace ndb::cli
