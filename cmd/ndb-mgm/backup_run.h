// `ndb-mgm backup run`, the whole nightly job.
//
//   make -> upload -> verify -> prune
//
// A damaged copy is uploaded again. A damaged backup, or a hole in the archive after it, costs one more backup. Nothing
// is removed unless the new backup is intact.
#pragma once
#include "backup_prune.h"

namespace ndb::cli {

struct RunOptions {
  std::string directory, remote, passphrases;
  std::uint64_t keep = 0;  // 0: nothing is pruned
  // Gives a complete backup. `again`: it must be a new one.
  std::function<Result<BackupRow>(bool again)> make;
  bool encrypts = false;  // with the first of the passphrases
};

struct RunResult {
  BackupRow backup;
  bool has_uploaded = false;
  Removed removed;  // from the cluster and the remote
};

Result<RunResult> run_backup(Tool& tool, Notebook& notebook, const RunOptions& options);

}  // namespace ndb::cli
