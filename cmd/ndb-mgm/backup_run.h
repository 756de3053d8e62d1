// `ndb-mgm backup run`, the whole nightly job.
//
//   make -> upload -> verify -> copy to a second node, if it has no other place -> prune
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

// After a boot: until every node group serves. What still stands in the way afterwards is left to the job to report.
void await_cluster(Tool& tool, Time deadline);
// After a power cut, nodes count as running until their leases end, so `make` may still come too early.
Result<BackupRow> make_when_serving(Tool& tool, Time deadline, const std::function<Result<BackupRow>()>& make);
Result<RunResult> run_backup(Tool& tool, Notebook& notebook, const RunOptions& options);

}  // namespace ndb::cli
