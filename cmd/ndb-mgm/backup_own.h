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

struct BackupRow {
  std::uint64_t id = 0, epoch = 0, rows = 0, bytes = 0, percent = 0, error = 0;
  std::int64_t started_s = 0, ended_s = 0;
  std::string state, detail, directory;
  std::vector<NodeId> nodes;
  std::optional<std::set<std::string>> tables;  // nothing = all
  bool tables_gone = false;                     // some have no name any more, and are there as numbers
  bool encrypted = false;
  bool running() const { return state == "recording" || state == "copying" || state == "closing"; }
  bool kept() const { return state == "done"; }
  ListedBackup listed() const { return {id, bytes, nodes, !directory.empty()}; }
  archive::Manifest manifest(std::uint64_t cluster) const {
    archive::Manifest m{.cluster = hex(cluster),
                        .id = id,
                        .epoch = epoch,
                        .rows = rows,
                        .started_s = started_s,
                        .ended_s = ended_s,
                        .partial = tables.has_value(),
                        .tables = {}};
    if (tables) m.tables.assign(tables->begin(), tables->end());
    return m;
  }
};

// The newest first. `json` gets the server's own words.
Result<std::vector<BackupRow>> read_backups(Tool& tool, std::string* json = nullptr, Time patience = 0);

// Like archive::is_damage(), and also for a file that its data node cannot open or read.
bool is_own_damage(const Failure& failure);

// Reads those files, and tells the cluster what it finds.
class OwnBackups {
 public:
  OwnBackups(Tool& tool, Notebook& notebook) : tool_(tool), notebook_(notebook) {}

  Result<client::Cluster*> cluster();
  Failure find(const BackupRow& backup, RemoteParts* parts);
  Failure look_for(const BackupRow& backup);  // whether all files are there; it reads none
  Failure check(const BackupRow& backup);     // tests the checksums, which needs no passphrase; only once
  Failure open(const BackupRow& backup, Bytes passphrases);  // a cheap test of its passphrase
  Failure verify(const BackupRow& backup, Bytes passphrases);
  // Reads the archives on this host from the backup on. Returns a sentence for each that has a hole.
  std::vector<std::string> verify_archives(const BackupRow& backup, Bytes passphrases);
  // After a damaged one, finds the backup that a restore would use instead; 0: there is none.
  std::uint64_t verify_earlier(const std::vector<BackupRow>& all, const BackupRow& damaged, Bytes passphrases);
  void note_pruned(const std::string& directory);  // its archive now begins later
  void note_complete(const BackupRow& backup);     // the exact time of its files

 private:
  Failure read(const BackupRow& backup, const std::function<Failure(RemoteParts&)>& test, meta::CopyState if_good);

  Tool& tool_;
  Notebook& notebook_;
  std::optional<Result<std::shared_ptr<client::Cluster>>> cluster_;
  std::map<std::uint64_t, Failure> checked_;
};

}  // namespace ndb::cli
