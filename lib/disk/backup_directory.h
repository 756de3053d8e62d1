// A worker's share of backups in real files: <BackupDataDir>/BACKUP/BACKUP-<id>/part.<node>.<worker> (feed/part.h). A
// thread of its own compresses, encrypts and writes them.
//
// A part is written as part.<node>.<worker>.new and renamed when it is durable, so a file without that ending is whole.
// Two clusters may share a directory and choose the same id. So a writer first claims the folder with an empty file
// .cluster.<id of the cluster>, and nobody touches a folder that another cluster has claimed.
#pragma once
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "feed/backup_files.h"

namespace ndb::os {

class BackupDirectory : public feed::BackupFiles {
 public:
  // `directory`: BackupDataDir; a folder in it is made when it is needed. `stored`: called on the thread when a part is
  // finished.
  BackupDirectory(std::string directory, std::uint64_t cluster, NodeId node, WorkerId worker, WorkerId workers,
                  std::function<void(std::uint64_t tag, int status)> stored);
  ~BackupDirectory() override;  // carries out pending orders; an unfinished part is removed

  void begin(const feed::PartName& name, const std::string& directory, const feed::SealOptions& options) override;
  void write(feed::BlockKind kind, Bytes plain) override;
  std::size_t backlog() const override;
  std::uint64_t written() const override;
  void finish(std::uint64_t tag) override;
  void remove(std::uint64_t backup, const std::string& directory) override;
  void remove_parts_of(NodeId writer, std::uint64_t backup, const std::string& directory) override;
  Failure failure() const override;
  void read_back(const feed::PartName& name, const std::string& directory, std::uint64_t offset, std::size_t bytes,
                 std::uint64_t tag) override;
  Result<Bytes> read_result(std::uint64_t* part_bytes) override;
  void write_copy(const feed::PartName& name, std::uint64_t offset, Bytes piece, bool is_last,
                  std::uint64_t tag) override;
  Failure copy_failure() const override;

  // `directory`: a shared one; empty: the one in `base`, which is BackupDataDir.
  static std::string folder_of(const std::string& base, const std::string& directory, std::uint64_t backup);
  // The highest id of a backup in this directory; 0 = none. Reads its names only.
  static std::uint64_t last_backup(const std::string& directory, bool shared = false);
  static std::set<std::uint64_t> backups_in(const std::string& directory);  // a shared one
  // Backups without a passphrase of their own get the password of this directory (file_key.h).
  void encrypt_like(std::string directory);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace ndb::os
