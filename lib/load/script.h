// The lines of an SQL script as people save it (load/text_source.h). It refuses what SQLite would misread in a dump
// of MySQL, and warns of text that is not UTF-8 outside of comments.
#pragma once
#include <string>
#include <utility>

#include "load/text_source.h"

namespace ndb::loading {

inline constexpr std::size_t kStatementBytesMax = std::size_t{128} << 20;

class Script {
 public:
  Script(int fd, std::string name, const std::string& encoding);  // REQUIRES: `fd` stays open
  // The next line without its line feed; false: the script has ended. `held`: bytes of its statement in earlier lines.
  Result<bool> next(std::string* line, std::size_t held);
  bool in_quotes() const { return close_ != 0; }                      // or in a comment, at the end of the last line
  std::string take_warning() { return std::exchange(warning_, {}); }  // about the last line; empty: none

 private:
  char detect_line_end(std::size_t seen) const;
  Failure find_line(std::size_t held, std::size_t* end);
  Failure check(Bytes line);
  Failure check_for_dump(Bytes line);
  Failure take_invalid_byte(std::size_t at);
  Failure refusal(Bytes why) const;

  std::string name_, warning_;
  bool any_bytes_, names_encoding_;
  Assumptions assumed_;
  TextSource source_;
  std::string buffer_;
  std::size_t begin_ = 0;
  std::uint64_t line_ = 0;
  char line_end_ = 0;  // as soon as it is known
  char close_ = 0;     // what ends the open string, name or comment
  bool in_statement_ = false;
  bool mysql_dump_ = false;    // a line has marked the script as one
  bool mysql_insert_ = false;  // the statement begins as those of mysqldump do
};

}  // namespace ndb::loading
