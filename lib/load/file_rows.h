// Makes rows from the records of one file: it finds the header, drops ignored fields and empty rows, rewrites values
// that are spelled in other ways (load/spelling.h), and speaks up about what is ambiguous. A record that needs none of
// this goes straight to the RowBuilder.
//
// An ambiguous value is rejected. But if ndb-sql may have printed the file, the value is stored as ndb-sql means it,
// with one warning for each kind.
#pragma once
#include <functional>
#include <set>
#include <string>

#include "load/input.h"
#include "load/original_bytes.h"
#include "load/row_builder.h"

namespace ndb::loading {

class FileRows {
 public:
  using Warn = std::function<void(std::uint64_t line, const std::string& sentence)>;
  // REQUIRES: the input is open; it and the options outlive this object.
  FileRows(Input& input, const FileOptions& options, Warn warn);
  Failure begin(std::shared_ptr<const meta::Table> table, RowOptions options);

  bool at_start() const { return at_start_; }
  // Whether the first record is a header, or empty. A failure: it cannot be told, or it does not fit the table.
  Result<bool> take_header(const Record& r);
  Failure take_damaged_start(const Record& r);  // fails if the record may be a header

  enum class Made : std::uint8_t { row, nothing, reject };
  // The image is valid until the next call. *why: of a reject.
  Made build(Record* r, Bytes* image, std::string* why);

 private:
  enum class Doubt : std::uint8_t { encoding, null_word, quotes, header, empty_row, decimal };
  const meta::Table& table() const { return builder_.table(); }
  Failure use(FieldMap map);
  Failure damaged_header(const std::string& why) const;
  bool could_be_row(Record r);
  void doubt_first_row(const Record& r);
  bool is_empty(const Record& r);
  bool interpret(Record* r, std::string* why);
  bool interpret_value(const meta::Column& c, TextField* f, std::string* scratch, std::string* why);
  bool interpret_spelling(const meta::Column& c, TextField* f, std::string* scratch, std::string* why);
  bool means_null(const meta::Column& c, const TextField& f);
  bool is_unquoted(const TextField& f) const;
  void interpret_text(const meta::Column& c, const TextField& f, std::string* why);
  void interpret_bits(TextField* f, std::string* scratch) const;
  void warn(Doubt doubt, const std::string& sentence);

  Input& input_;
  const FileOptions& options_;
  const Layout& layout_;
  Warn warn_;
  RowBuilder builder_;
  FieldMap map_;
  std::vector<std::string> json_names_;  // that map_ was made from
  std::vector<std::string> scratch_;     // by field
  std::optional<OriginalBytes> original_bytes_;
  std::set<Doubt> warned_;
  std::uint64_t line_ = 0, first_row_line_ = 0;
  bool raw_binary_ = false;
  bool at_start_ = true;
  bool overrules_ = false;       // a number or a time may mean something else than store/text.h would read
  bool interprets_all_ = false;  // no record goes straight to the builder
};

// Whether FieldOptions::columns, if there are any, make whole rows of the table.
Failure check_columns(const std::shared_ptr<const meta::Table>& table, const FieldOptions& fields, RowOptions options);

}  // namespace ndb::loading
