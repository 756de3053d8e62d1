#include "dump_text.h"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "connector/quoting.h"

namespace ndb::migrate {

std::optional<std::string> DumpSplitter::add_line(std::string_view line) {
  constexpr std::string_view kPosition = "-- SET GLOBAL gtid_slave_pos='";
  if (statement_.empty()) {
    if (line.starts_with(kPosition)) {
      const std::string_view rest = line.substr(kPosition.size());
      position_ = rest.substr(0, rest.find('\''));
    }
    // The first line of a dump is a command for the program mariadb.
    if (line.empty() || line.starts_with("--") || line.starts_with("/*M!999999")) return std::nullopt;
    if (line == "DELIMITER ;;") {
      is_in_program_ = true;
      return std::nullopt;
    }
  }
  if (is_in_program_ && line == "DELIMITER ;" && statement_.ends_with(";;\n")) {
    is_in_program_ = false;
    statement_.resize(statement_.size() - 3);
    return std::exchange(statement_, {});
  }
  if (statement_.size() + line.size() >= kStatementBytesMax) throw std::length_error("a row of the dump exceeds 1 GiB");
  statement_.append(line);
  if (!is_in_program_ && line.ends_with(';')) {
    statement_.pop_back();
    return std::exchange(statement_, {});
  }
  statement_.push_back('\n');
  return std::nullopt;
}

std::string without_engine(std::string statement) {
  constexpr std::string_view kClauses[] = {" ENGINE=ndbcluster", " ENGINE = ndbcluster", " ROW_FORMAT=FIXED",
                                           " ROW_FORMAT=PAGE",   " TRANSACTIONAL=0",     " TRANSACTIONAL=1"};
  if (!statement.starts_with("CREATE TABLE ") && !statement.starts_with("CREATE SEQUENCE ")) return statement;
  std::string kept;
  std::string_view rest = statement;
  while (!rest.empty()) {
    // Such partitions only spread the rows, and InnoDB refuses them beside foreign keys.
    if (rest.starts_with("\n PARTITION BY KEY ") || rest.starts_with("\n PARTITION BY LINEAR KEY ")) break;
    const auto clause = std::ranges::find_if(kClauses, [&](std::string_view text) { return rest.starts_with(text); });
    if (clause != std::end(kClauses)) {
      rest.remove_prefix(clause->size());
      continue;
    }
    const std::size_t length = std::max<std::size_t>(connector::quoted_length(rest), 1);
    kept.append(rest.substr(0, length));
    rest.remove_prefix(length);
  }
  return kept;
}

}  // namespace ndb::migrate
