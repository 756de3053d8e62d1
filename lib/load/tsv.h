// Tab-separated values as MySQL's LOAD DATA and PostgreSQL's COPY read them: a record is a line, a tab stands between
// fields, \N is null. Inside a value \t, \n, \r, \0 and \\ stand for a tab, a line feed, a carriage return, a zero byte
// and a backslash, so no value holds a tab or a line end, and a wrong letter behind a backslash spoils its own line
// only. A backslash at the end of a field may be the work of a program that puts it before tabs and line ends
// themselves: then the next line is no record, and reading ends there (State::broken).
#pragma once
#include <optional>

#include "load/records.h"

namespace ndb::loading {

class TsvReader final : public RecordReader {
 public:
  explicit TsvReader(char comment = 0) : comment_(comment) {}  // lines that begin with it are skipped; 0 = none
  State next(Bytes input, bool last, Record* r, std::size_t* consumed) override;

 private:
  State unescape(TextField* f);
  char comment_;
  std::string unescaped_;
};

std::optional<char> escaped_character(char letter);  // what a backslash and this letter stand for
std::string unknown_escape(char letter);             // the sentence for any other letter

// Appends a field that reads back as this text and never as null.
void put_tsv(std::string* out, Bytes text);
inline constexpr Bytes kTsvNull = "\\N";

}  // namespace ndb::loading
