// `ndb-mgm backup archive`: a background process on this host that writes the change feed into DIR/ARCHIVE.
#pragma once
#include "cli/tool.h"
#include "archive/archiver.h"

namespace ndb::cli {

inline constexpr std::uint64_t kDefaultLagSeconds = 10;

struct ArchiveOptions : archive::ArchiverOptions {
  bool foreground = false, dry_run = false;
};

// Each prints its result and returns the exit status.
int start_archive(Tool& tool, const ArchiveOptions& options);
int stop_archive(Tool& tool, const ArchiveOptions& options);
int show_archive(Tool& tool, const ArchiveOptions& options);

}  // namespace ndb::cli
