// Makes rows from the records of one file: it finds the header, drops ignored fields and empty rows, and rewrites
// values that are spelled in other ways (load/spelling.h). Other records go straight to the RowBuilder.
//
// It never chooses between two readings that give different rows. A value with two meanings is rejected; a record that
// calls the reading of the whole file into question is `ambiguous`.
#pragma once
#include <string>

#include "load/ambiguity.h"
#include "load/input.h"
#include "load/original_bytes.h"
#include "load/row_builder.h"

namespace ndb::loading {

class FileRows {
 public:
  // REQUIRES: the input is open; it and the options outlive this object.
  FileRows(Input& input, const FileOptions& options);
  Failure begin(std::shared_ptr<const meta::Table> table, RowOptions options);

  bool at_start() const { return at_start_; }
  // Whether the first record is a header, or empty. A failure: it cannot be told, or it does not fit the table.
  Result<bool> take_header(const Record& r);
  Failure take_damaged_start(const Record& r);  // fails if the record may be a header
  // Not empty: the damaged record may be whole in another reading of the file.
  std::string doubt_about_damaged(const Record& r) const { return syntax_.about_damaged(r); }

  enum class Made : std::uint8_t { row, nothing, reject, ambiguous };
  // The image is valid until the next call. *why: of a reject, and of an ambiguous record.
  Made build(Record* r, Bytes* image, std::string* why);
  bool has_new_key() const { return builder_.has_new_key(); }
  // True: neither the record nor any of its values has a second meaning. It costs far less than build().
  bool is_plain(const Record& r) const;

 private:
  const meta::Table& table() const { return builder_.table(); }
  Failure use(FieldMap map);
  Failure damaged_header(const std::string& why) const;
  bool could_be_row(Record r);
  bool may_be_header(const Record& r);
  Result<bool> find_header(const Record& r);
  Failure use_positions(const Record& first);
  void remember_names(const Record& first, bool is_header);
  Made screen(const Record& r, std::string* why);
  Made screen_header(const Record& r, RepeatedHeader::Match match, std::string* why);
  Made screen_blank(const Record& r, std::string* why);
  bool interpret(Record* r, std::string* why);
  bool interpret_value(const meta::Column& c, TextField* f, std::string* scratch, std::string* why);
  bool interpret_spelling(const meta::Column& c, TextField* f, std::string* scratch, std::string* why);
  bool means_null(const meta::Column& c, const TextField& f);
  bool is_unquoted(const TextField& f) const;
  void interpret_text(const meta::Column& c, const TextField& f, std::string* why);
  void interpret_bits(TextField* f, std::string* scratch) const;

  Input& input_;
  const FileOptions& options_;
  const Layout& layout_;
  SyntaxDoubt syntax_;
  RepeatedHeader header_;
  RowBuilder builder_;
  FieldMap map_;
  std::vector<std::string> json_names_;  // that map_ was made from
  std::vector<std::string> scratch_;     // by field
  std::optional<OriginalBytes> original_bytes_;
  std::uint64_t first_line_ = 0;
  bool first_line_has_words_ = false;  // it was taken for a row, and has no number
  bool is_ambiguous_ = false;          // by interpret()
  bool raw_binary_ = false;
  bool at_start_ = true;
  bool overrules_ = false;       // a number or a time may mean something else than store/text.h would read
  bool interprets_all_ = false;  // no record goes straight to the builder
};

// Whether FieldOptions::columns, if there are any, make whole rows of the table.
Failure check_columns(const std::shared_ptr<const meta::Table>& table, const FieldOptions& fields, RowOptions options);

}  // namespace ndb::loading
