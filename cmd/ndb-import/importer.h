// Rows from text files into one table: records are read, made rows, and given
// to the loader; what cannot be a row, or is refused, goes to the file of
// rejected rows.
#pragma once
#include <cstdio>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "import_record.h"
#include "load/file_rows.h"
#include "load/loader.h"

namespace ndb::tool {

using loading::Input;
using loading::Loader;
using loading::LoadOptions;
using loading::LoadResult;
using loading::Origin;

struct ImportOptions {
  loading::FileOptions files;
  LoadOptions load;
  bool ignore_existing = false;  // a row that exists with other values is left
                                 // as it is, and is no reject
  bool dry_run = false;          // everything but the sending
  bool keeps_record = false;     // after a success, too (import_record.h)
  std::uint64_t max_rows = 0;    // of each file; 0 = all
  std::uint64_t max_rejects = 0;
  std::string rejects_path;  // empty: reasons go to stderr only
};

struct ImportCounts {
  std::uint64_t read = 0, imported = 0, rejected = 0, bytes = 0;
  std::uint64_t skipped = 0;    // rows that were in the table already
  std::uint64_t conflicts = 0;  // of the skipped or rejected rows: those that
                                // differ from the row in the table
};

class Importer {
 public:
  Importer(client::ClientOptions options, ImportOptions o);
  ~Importer();

  Failure open_table(const std::string& name);
  // Reads a regular file without storing anything, and fails if the import would stop at an ambiguous record or value,
  // or at a misplaced quote. If the rows get new keys, any rejected row counts. The position of `fd` stays.
  Failure check_file(int fd, const std::string& name);
  // Reads one file to its end; `name` is for messages. A failure ends the
  // import.
  Failure import_file(int fd, const std::string& name);
  Failure finish();  // waits until all rows are stored, and durable unless the options say otherwise
  Failure forget();  // once nothing can fail any more: the next import is no repetition
  bool keeps_record() const { return o_.keeps_record; }
  // After a failure: waits for the rows in flight, so that counts() is complete, and for the disks.
  void wind_up();
  const ImportCounts& counts() const { return counts_; }
  bool may_lose_rows() const { return is_unsynced_; }  // it has waited for the disks in vain
  // The record that makes a repetition fail; empty: there is none.
  std::string record_path() const { return record_ ? record_->path() : std::string(); }
  Failure obstacle() const { return loader_.obstacle(); }  // why there is no progress; ok: there is
  std::function<void(const ImportCounts&)> progress;

 private:
  enum class Pass : std::uint8_t { check, store };
  Failure read_file(int fd, const std::string& file, Pass pass);
  Failure read_rows(Input& input, const std::string& file, Pass pass);
  Failure take_record(loading::FileRows& rows, loading::Record* r, const std::string& file, Pass pass);
  Failure take_damaged(loading::FileRows& rows, const Input& input, const loading::Record& r, const std::string& file,
                       Pass pass);
  Failure refuse_row(const Origin& row, const std::string& why, Pass pass);
  Failure create_record();
  Failure sync(Time patience);
  Failure hear(const Origin& row, LoadResult load_result, Error e);
  Failure reject(const Origin& row, const std::string& why);
  Failure report(const Origin& row, const std::string& why);
  Failure write_reject(const Origin& row, const std::string& why);
  Failure stop_at(const Input& input, const loading::Record& r);
  Failure await_input(int fd);
  void show_progress();

  ImportOptions o_;
  Loader loader_;
  loading::RowOptions row_options_;
  ImportCounts counts_;
  std::optional<ImportRecord> record_;
  std::optional<bool> gets_new_keys_;  // the first row of the file that is being checked
  std::uint64_t foreseen_rejects_ = 0;
  bool is_unsynced_ = false;
  std::FILE* rejects_ = nullptr;
  std::uint64_t reported_ = 0;
  std::deque<std::string> file_names_;  // that rows point to
  Time next_progress_ = 0;
};

}  // namespace ndb::tool
