// Restores backups that this cluster, or another one of this product, has made (lib/feed).
#pragma once
#include <string>
#include <vector>

#include "feed/backup_reader.h"
#include "files.h"
#include "restoration.h"

namespace ndb::restore {

class ClusterBackup final : public Restoration {
 public:
  ClusterBackup(cli::Tool& tool, Options options) : Restoration(tool, std::move(options)) {}
  // `backup` 0: the only one or, for a point in time, the newest one before it.
  Failure open(std::vector<FilePart> parts, std::uint64_t backup);
  std::uint64_t id() const { return reader_.id(); }
  Failure run() override;

 private:
  Result<std::uint64_t> newest_before(const feed::PointInTime& until);
  Failure replay_archive(const feed::PointInTime& until);
  Failure print_rows();
  Failure prepare(std::uint32_t id);
  Failure write_table(std::uint32_t id, Restored& r);
  // The row in the columns of the table here; empty: it does not fit, and *why says so.
  Bytes convert(Bytes image, std::string* why);

  std::vector<FilePart> files_;
  feed::BackupReader reader_;
  // The table that is being written:
  store::RowShape from_;
  std::vector<int> column_of_;  // by column of the table here: that of the backup, or -1; empty = all are the same
  std::vector<store::Value> values_;
  std::vector<std::string> texts_, scratch_;  // of values that are converted
  Writer image_;
};

}  // namespace ndb::restore
