// What the log has to find in SQL texts. Each function makes one pass, so the server's limits of size are enough.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

namespace ndb::binlog {

// Splits what MariaDB has printed, but not inside names and strings. REQUIRES: the separator is not empty.
std::vector<std::string> split_unquoted(std::string_view text, std::string_view separator);

// These leave out the name of the default database where the text keeps its meaning.
std::string column_within(std::string_view database, std::string_view column_clause);
std::string query_within(std::string_view database, std::string_view stored_query_of_view);

// The parts of each qualified name, with their quotes: `d`.`t`, `d`.`t`.`c` or `alias`.`c`.
std::vector<std::vector<std::string_view>> qualified_names_in(std::string_view stored_query_of_view);

// Whether a client's query may show a position of the log, or depend on one. A wrong guess only costs a wait.
enum class PositionUse : std::uint8_t {
  none,
  among_others,  // SHOW VARIABLES, which some drivers send on each connection
  direct,
  of_replica,  // it is about to ask for the events after its own position
};
PositionUse position_use_in(std::string_view query);

}  // namespace ndb::binlog
