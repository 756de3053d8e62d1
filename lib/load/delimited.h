// Records with separators, line ends, quotes and escapes of the writer's choice, as MySQL's SELECT INTO OUTFILE and
// PostgreSQL's COPY write them. It looks at each byte; CsvReader and TsvReader are faster for their own formats.
//
// Behind the escape character, 0 b f n r t v Z stand for control characters, a field of N alone is null, and a
// separator, a line end or a quote is part of the value. A quote is special only at the start of a field.
#pragma once
#include "load/records.h"

namespace ndb::loading {

struct DelimitedOptions {
  enum class Escapes : std::uint8_t {
    strict,    // any other letter damages the record
    mysql,     // any other letter stands for itself, and so do f and v
    postgres,  // also \123 and \x53; a line of \. is no record
  };
  std::string separator = ",";
  std::string line_end{};  // empty: LF or CR LF
  char quote = '"';        // 0 = none
  char escape = 0;         // 0 = none
  Escapes escapes = Escapes::strict;
  char comment = 0;          // a record whose first byte it is, is skipped; 0 = none
  bool skip_blanks = false;  // at the start of a field

  // If so, an empty field is an empty text, and an empty line is a record.
  bool escapes_mark_null() const { return escape != 0 || escapes != Escapes::strict; }
};

class DelimitedReader final : public RecordReader {
 public:
  explicit DelimitedReader(DelimitedOptions options) : options_(std::move(options)) {}  // REQUIRES: a separator
  State next(Bytes input, bool last, Record* r, std::size_t* consumed) override;

 private:
  std::size_t line_end_at(Bytes rest) const;  // its bytes; 0: there is none
  bool ends_field(Bytes rest) const;
  State read_record(Bytes* rest, Record* r);
  State read_field(Bytes* rest, TextField* f);
  void unescape(Bytes* rest);

  DelimitedOptions options_;
  std::string values_;
};

}  // namespace ndb::loading
