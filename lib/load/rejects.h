// The file of rejected rows: CSV with the fields file, line, reason and row.
//
// A spreadsheet runs a cell that begins with = + - or @ as a formula. Such a cell gets an apostrophe in front, and so
// does one that would look as if it had got one; the original can therefore be restored.
#pragma once
#include <string>

#include "base/errors.h"
#include "load/csv.h"

namespace ndb::loading {

std::string reject_line(Bytes file, std::uint64_t line, Bytes reason, Bytes row);

// Restores the rows from such a file, piece by piece.
class RejectsReader {
 public:
  // Removes whole records from *file, and appends their rows with `line_end`.
  Failure restore(std::string* file, bool last, Bytes line_end, std::string* rows);

 private:
  CsvReader reader_;
};

}  // namespace ndb::loading
