// The record of an import whose rows get new keys, and would therefore be stored again by a repetition.
//
// It is a file in $XDG_STATE_HOME/ndb/imports, on disk before the first such row is sent, and removed when the
// import has succeeded. The importer locks it, so one without a lock is that of a failed or killed import.
#pragma once
#include <string>
#include <vector>

#include "meta/table.h"
#include "os/files.h"

namespace ndb::tool {

class ImportRecord {
 public:
  static Result<std::string> open_directory();  // of the records; it is created if it is missing
  ImportRecord(std::string directory, std::uint64_t cluster_id, const meta::Table& table);

  // The paths of the records that failed imports into this table have left.
  Result<std::vector<std::string>> abandoned() const;
  Failure create();
  Failure remove();
  const std::string& path() const { return path_; }  // empty: there is none

 private:
  std::string directory_;
  std::string cluster_, table_id_, table_name_;  // the parts of a file's name
  std::string path_;
  os::Fd lock_;
};

}  // namespace ndb::tool
