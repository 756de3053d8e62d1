// Reads the JSON lines of ndb-changes from standard input.
#pragma once
#include <string>
#include <vector>

#include "base/errors.h"
#include "base/ids.h"
#include "load/json_rows.h"
#include "meta/tablespaces.h"

namespace ndb::apply {

struct Line {  // its views are valid until the next line is read
  Bytes operation, table, cluster;
  Bytes key, row, definition, former;  // JSON objects
  std::uint64_t epoch = 0, id = 0, former_id = 0, time_ms = 0, durable = 0;
  std::uint64_t increment = 1, offset = 1;  // start, epoch: the source's numbering
  bool applied = false;
  Bytes database{}, collation{};
  std::vector<std::string> tables;     // start: the chosen ones; none = all
  std::vector<std::string> follows;    // start: the clusters whose changes the source has applied
  std::vector<std::string> positions;  // start: up to which epochs
  std::vector<std::string> names;      // start: of all tables
  bool has_events = false;             // start

  // definition
  Bytes change{}, origin{}, previous_collation{}, storage{}, action{}, file{}, logfile_group{};
  Bytes server_collation{}, comment{}, previous_server_collation{}, previous_comment{};
  Bytes previous{}, newest{};  // JSON objects
  std::uint64_t event = 0, origin_event = 0, newest_event = 0;
  bool implied = false, truncated_later = false;
  meta::ChangeDiskObjects sizes{};
};

class Input {
 public:
  // False: the input has ended. A last line without its end is a failure: its writer died.
  Result<bool> next(Line* line);
  bool ready() const;  // more can be read without waiting
  std::uint64_t line_number() const { return lines_; }
  bool parse(Bytes text, Line* line);  // false: it is no line of ndb-changes

 private:
  bool member(Bytes name, Line* line);

  std::string buffer_;
  std::size_t at_ = 0;
  std::uint64_t lines_ = 0;
  loading::JsonScanner scanner_;
};

}  // namespace ndb::apply
