// `ndb-mgm backup` with --remote.
#pragma once
#include "archive/remote_backups.h"
#include "backup_parts.h"
#include "cli/tool.h"

namespace ndb::cli {

// Completes the manifest. False: the remote has this backup already.
Result<bool> upload_parts(Tool& tool, RemoteParts& parts, archive::Manifest manifest, const archive::Remote& remote);
void print_remote_backups(const Tool& tool, const std::vector<archive::Manifest>& backups);

struct ArchiveReach {
  Epoch epoch = 0;
  std::uint64_t time_ms = 0;
  bool has_gap = false;  // after that epoch
};
// Downloads and reads the backup and the segments that follow it.
Result<ArchiveReach> verify_remote(const archive::Remote& remote, const archive::Manifest& backup, Bytes passphrases);

}  // namespace ndb::cli
