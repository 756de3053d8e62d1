// Rows as text files hold them: one Record a row, read piece by piece. docs/internals/FORMATS.md, section 10, has the
// formats; what ndb-sql prints in one of them, ndb-import reads back as the same values.
#pragma once
#include <string>
#include <vector>

#include "base/bytes.h"

namespace ndb::loading {

struct TextField {
  enum class Kind : std::uint8_t {
    text,  // the value as text (store/text.h)
    bare,  // the same, but without quotes in a CSV file: may be the word that stands for null
    null,
    hex,        // the bytes of a text, as binary columns have them
    reference,  // id, length and checksum of a long value (store/long_value.h)
  };
  Bytes text;
  Kind kind = Kind::text;
};

struct Record {
  std::vector<TextField> fields;
  std::vector<Bytes> names;  // of the fields; empty when the format names columns once, in its first record
  Bytes raw;                 // as it stands, without its line end
  std::uint64_t line = 0;    // the number of its first line, from 1
};

inline constexpr std::size_t kFieldsMax = 16384;  // in a record: as many as a spreadsheet has columns

// The beginning of a value, for a sentence, which is one line.
std::string shown(Bytes value);

class RecordReader {
 public:
  virtual ~RecordReader() = default;
  enum class State : std::uint8_t {
    record,
    more,     // the input ends within a record
    damaged,  // this record cannot be read; the next one can
    broken,   // the start of the next record is unknown: reading has to end here
  };
  // Looks for a record at the start of `input`; `last`: nothing follows it. *consumed bytes have been processed, also
  // when they hold no record. The views in *r are valid until the next call, and as long as `input`. damaged, broken:
  // *r has the line and the raw text, and problem() says why.
  virtual State next(Bytes input, bool last, Record* r, std::size_t* consumed) = 0;
  const std::string& problem() const { return problem_; }
  std::uint64_t line() const { return line_; }               // lines read so far
  void begin_behind(std::uint64_t lines) { line_ = lines; }  // before the first record: what was skipped
  bool took_stray_quote() const { return stray_quote_; }     // the last record has a quote inside an unquoted field

 protected:
  // False: there are too many, and problem() says so.
  bool add_field(Record* r, const TextField& f) {
    if (r->fields.size() == r->fields.capacity() && !make_room(r)) return false;
    r->fields.push_back(f);
    return true;
  }
  bool make_room(Record* r);

  bool stray_quote_ = false;
  std::string problem_;
  std::uint64_t line_ = 0;
};

}  // namespace ndb::loading
