// `ndb-mgm backup` with --remote.
#pragma once
#include <set>

#include "archive/archive_reach.h"
#include "archive/remote_backups.h"
#include "backup_own.h"

namespace ndb::cli {

// Writes, reads and prunes the backups in one remote, and tells the cluster what it finds of its own ones.
class RemoteStore {
 public:
  RemoteStore(Tool& tool, Notebook& notebook, const std::string& location)
      : tool_(tool), notebook_(notebook), remote_(location), place_(archive::Remote::normalised(location)) {}

  // `cluster` empty: of all clusters. `is_trial`: a failure shows that a restore would fail, too.
  Result<archive::RemoteBackups> list(const std::string& cluster, bool is_trial);
  void await(const BackupRow& backup);  // the cluster learns that an upload will follow
  struct Upload {
    archive::Manifest manifest;
    bool is_new = false;  // else the remote had an intact copy
  };
  enum class Clear : std::uint8_t { allowed, like_newest };  // whether a backup without encryption may go there
  Result<Upload> upload(OwnBackups& own, const BackupRow& backup, Clear clear = Clear::like_newest);

  Failure check(const archive::Manifest& backup);  // tests the checksums, which needs no passphrase; only once
  Failure verify(const archive::Manifest& backup, Bytes passphrases);
  struct Reach : archive::ArchiveReach {
    bool has_cut_end = false;  // the last segment is truncated, or still being uploaded
  };
  Result<Reach> verify_archive(const archive::Manifest& backup, Bytes passphrases);
  Failure open_config(const archive::Manifest& backup, Bytes passphrases) const;  // a cheap test of its passphrase
  // After a damaged one, finds the backup of all tables that a restore would use instead; 0: there is none.
  std::uint64_t verify_earlier(const std::vector<archive::Manifest>& all, Bytes passphrases);
  Failure mend_archive(const std::string& spool, Bytes passphrases);
  Result<archive::Pruned> prune(const archive::RemoteBackups& backups, std::uint64_t keep, bool dry_run);

 private:
  meta::Inspection begin() { return notebook_.begin(place_, true); }
  void judge(const archive::Manifest& backup, meta::CopyState state, const Failure& why = {});
  Failure conclude(const archive::Manifest& backup, Failure failure);
  Result<Upload> send(OwnBackups& own, const BackupRow& backup, archive::Manifest manifest);
  bool counts_unread(const archive::Manifest& backup);
  Epoch known_end() const;  // of the archive

  Tool& tool_;
  Notebook& notebook_;
  const archive::Remote remote_;
  const std::string place_;
  std::map<std::string, Failure> checked_;  // by path
};

void print_remote_backups(const Tool& tool, const std::vector<archive::Manifest>& backups);

}  // namespace ndb::cli
