// Finds NDB's words about Disk Data in a statement for MariaDB, also in the comments that MariaDB executes, where dumps
// have them.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "compat/mariadb_tokens.h"

namespace ndb::compat {

using Statement = std::vector<MariaDbTokens::Token>;

bool changes_disk_objects(const Statement& statement);  // CREATE, ALTER or DROP of a tablespace or a log file group

struct ColumnClause {
  std::string_view word, value;  // STORAGE DISK, COLUMN_FORMAT DYNAMIC and the like
};
std::vector<ColumnClause> column_clauses(const Statement& statement, const Lexis& lexis);  // of CREATE or ALTER TABLE

// PARTITION BY KEY () of a new NDB table that has no key: its words. NDB places such rows by a hidden key, as we do.
Statement keyless_partitioning(const Statement& statement, const Lexis& lexis);

// The name behind TABLESPACE among the options of the table, without its quotes.
std::optional<std::string> tablespace_in(std::string_view statement, const Lexis& lexis);

}  // namespace ndb::compat
