// The backups that the cluster lists, and whose files its data nodes serve.
#pragma once
#include <optional>
#include <set>

#include "admin/protection.h"
#include "archive/remote_layout.h"
#include "backup_parts.h"
#include "base/text.h"
#include "cli/tool.h"

namespace ndb::cli {

archive::Manifest manifest_of(const BackupRow& backup, std::uint64_t cluster);
// Whether this host has the files of that archive. Another host may have other files under the same path.
bool is_on_this_host(const meta::Archive& archive, const BackupRow& backup);

// Like archive::is_damage(), and also for a file that its data node cannot open or read.
bool is_own_damage(const Failure& failure);
bool is_unshared(const Failure& failure);  // such damage: the hosts have different directories under one name

// Reads those files, and tells the cluster what it finds.
class OwnBackups {
 public:
  OwnBackups(Tool& tool, Notebook& notebook) : tool_(tool), notebook_(notebook) {}

  Result<client::Cluster*> cluster();
  Failure find(const BackupRow& backup, RemoteParts* parts);  // wherever they are, to collect them
  // Where a restore would look: in a shared directory, one data node must see them all.
  Failure find_together(const BackupRow& backup, RemoteParts* parts);
  Failure look_for(const BackupRow& backup);  // whether all files are there; it reads none
  Failure check(const BackupRow& backup);     // tests the checksums, which needs no passphrase; only once
  Failure open(const BackupRow& backup, Bytes passphrases);  // a cheap test of its passphrase
  Failure verify(const BackupRow& backup, Bytes passphrases);
  // Reads the archives on this host from the backup on. Returns a sentence for each that has a hole.
  std::vector<std::string> verify_archives(const BackupRow& backup, Bytes passphrases);
  // After a damaged one, finds the backup that a restore would use instead; 0: there is none.
  std::uint64_t verify_earlier(const std::vector<BackupRow>& all, const BackupRow& damaged, Bytes passphrases);
  void note_pruned(const std::string& directory);  // its archive now begins later
  Failure note_complete(const BackupRow& backup);  // the exact time of its files, or that some are missing
  bool is_verified(const BackupRow& backup);       // as far as the cluster knows
  bool is_verified_in_remote(const BackupRow& backup);

 private:
  using PartsTest = std::function<Failure(const PartSources&)>;
  Failure read(const BackupRow& backup, const PartsTest& test, meta::CopyState if_good);  // and tells the cluster
  Failure with_parts(const BackupRow& backup, const PartsTest& test);
  Failure check_beside_earlier(const BackupRow& backup);

  Tool& tool_;
  Notebook& notebook_;
  std::optional<Result<std::shared_ptr<client::Cluster>>> cluster_;
  std::map<std::uint64_t, Failure> checked_;
};

}  // namespace ndb::cli
