// Finds the places in a statement that name tables, without a grammar of expressions: SQLite judges the rest.
#pragma once
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "sql/tokens.h"

namespace ndb::sql {

// "table" or "database.table" in the tokens first .. last.
struct TableReference {
  enum class Use : std::uint8_t {
    source,    // of a query: it may also be a common table expression, or one of SQLite's own
    target,    // of INSERT, UPDATE or DELETE
    subject,   // of a statement about definitions
    new_name,  // of CREATE TABLE or RENAME
    parent,    // of a foreign key
    column,    // in front of a column's name, or of *
    subquery,  // no table: it only has an alias
  } use = Use::source;
  std::size_t first = 0, last = 0;
  std::optional<std::string> database{};
  std::string name{}, alias{};
  std::string column{};   // that follows
  std::size_t scope = 0;  // the query that it belongs to
};

struct TableReferences {
  static constexpr std::size_t kDepthMax = 1000;  // of parentheses; SQLite takes fewer
  bool too_deep = false;
  struct Scope {
    std::size_t outer = 0;              // the first one is its own
    std::vector<std::string> common{};  // what WITH defines for the scopes within
  };
  std::vector<TableReference> all;  // in the order of the text
  std::vector<Scope> scopes;
  bool describes = false;  // SHOW, DESCRIBE
  bool if_exists = false;  // DROP TABLE, DROP INDEX
  // DROP INDEX without ON: the name of the index, and the database in front of it.
  std::optional<TableReference> lone_index;
  // Tokens that only say where the subject is, and that the parsers do not expect: FROM database, or "database."
  std::optional<std::pair<std::size_t, std::size_t>> redundant;
};

TableReferences find_table_references(const std::vector<Token>& tokens);

}  // namespace ndb::sql
