// The text that mariadb-dump writes: its statements, its GTID position, and the clauses that tie a table to an engine.
#pragma once
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace ndb::migrate {

inline constexpr std::size_t kStatementBytesMax = std::size_t{1} << 30;  // the largest max_allowed_packet

// It relies on the layout of a dump without events. Only routines and triggers can have raw line ends in their texts,
// and each of them stands alone between two DELIMITER lines.
class DumpSplitter {
 public:
  // Takes the next line without its end, and returns the statement that it completes. Throws std::length_error.
  std::optional<std::string> add_line(std::string_view line);
  // Of --master-data=2 --gtid. It is empty if the log is.
  const std::optional<std::string>& position() const { return position_; }

 private:
  std::string statement_;
  bool is_in_program_ = false;
  std::optional<std::string> position_;
};

// CREATE TABLE and CREATE SEQUENCE lose what only one engine accepts. Other statements stay as they are.
std::string without_engine(std::string statement);

}  // namespace ndb::migrate
