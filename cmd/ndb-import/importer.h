// Rows from text files into one table: records are read, made rows, and given
// to the loader; what cannot be a row, or is refused, goes to the file of
// rejected rows.
#pragma once
#include <cstdio>
#include <deque>
#include <functional>
#include <string>
#include <vector>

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
  // Finds misplaced quotes in a CSV file before anything is imported: rows in
  // front of one may be wrong already. Only regular files can be read twice.
  // The position of `fd` stays.
  Failure check_quotes(int fd, const std::string& name);
  // Reads one file to its end; `name` is for messages. A failure ends the
  // import.
  Failure import_file(int fd, const std::string& name);
  Failure finish();      // waits for all rows in flight
  void await_replies();  // after a failure: waits for the rows in flight, so that counts()
                         // is complete
  const ImportCounts& counts() const { return counts_; }
  bool may_number() const { return std::ranges::any_of(loader_.table()->columns, &meta::Column::auto_increment); }
  bool has_hidden_key() const { return loader_.table()->hidden_key() >= 0; }
  bool numbered() const { return loader_.numbered(); }
  Failure obstacle() const { return loader_.obstacle(); }  // why there is no progress; ok: there is
  std::function<void(const ImportCounts&)> progress;

 private:
  Failure read_rows(Input& input, const std::string& file);
  Failure take_record(loading::FileRows& rows, loading::Record* r, const std::string& file);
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
  std::FILE* rejects_ = nullptr;
  std::uint64_t reported_ = 0;
  std::deque<std::string> file_names_;  // that rows point to
  Time next_progress_ = 0;
};

}  // namespace ndb::tool
