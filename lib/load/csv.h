// Comma-separated values (RFC 4180): fields between delimiters, records between line ends (LF or CR LF). A field in
// quotes may hold both; a quote inside it is doubled. A field without quotes is not copied. Blank lines are skipped.
//
// After a misplaced quote (text behind a closing quote, a quote inside a field without quotes, a quote that is never
// closed) line ends of records and of values cannot be told apart: reading ends there (State::broken). A file without
// line ends in values can be read with `one_line`; then a misplaced quote spoils only its own line.
#pragma once
#include <array>

#include "load/records.h"

namespace ndb::loading {

struct CsvOptions {
  char delimiter = ',';
  char quote = '"';       // 0 = none
  char comment = 0;       // a record whose first byte it is, is skipped; 0 = none
  bool one_line = false;  // each line is a record
  // A quote inside an unquoted field, as in 24" screen, is text, unless it may be the rest of a damaged pair: it is
  // doubled, its record does not have `width` fields, or it ends its field in a file that has quoted fields.
  bool stray_quotes = false;
  bool quoted_fields = false;  // the file is known to have some
  std::size_t width = 0;       // 0 = any
};

class CsvReader final : public RecordReader {
 public:
  explicit CsvReader(CsvOptions options = {});
  State next(Bytes input, bool last, Record* r, std::size_t* consumed) override;

 private:
  enum class Found : std::uint8_t { field, more, misplaced };
  State read_record(Bytes input, bool last, Record* r, std::size_t* consumed);
  Found quoted_field(Bytes input, bool last, std::size_t* at, TextField* f);
  Found bare_field(Bytes input, bool last, std::size_t* at, TextField* f);
  bool stray_quotes_are_text(const Record& r) const;
  State misplaced(Bytes input, bool last, std::size_t at, Record* r, std::size_t* consumed);
  CsvOptions options_;
  std::array<bool, 256> ends_bare_{};  // characters that a field without quotes does not hold
  std::string unescaped_;              // fields whose quotes were doubled
};

// Appends a field that reads back as this text and never as null.
void put_csv(std::string* out, Bytes text);
void put_csv_quoted(std::string* out, Bytes text);  // in quotes, also when none are needed

}  // namespace ndb::loading
