// MySQL's locking clauses, which SQLite lacks:
//
//   FOR UPDATE | FOR SHARE | LOCK IN SHARE MODE,  then perhaps  NOWAIT | SKIP LOCKED
//
// A session takes the clause off the end of a statement. A program that has loaded the extension writes it in a comment
// that begins with a plus sign. Each function is one pass over the tokens, and needs no limit but SQLite's own for the
// length of a statement.
#pragma once
#include <optional>
#include <string>

#include "handler/locking.h"

namespace ndb::sql {

// Removes the clause from the statement. Nothing: it has none.
Result<std::optional<handler::Locking>> take_locking_clause(std::string* statement);
// The clause in a comment such as /*+ FOR UPDATE */.
Result<std::optional<handler::Locking>> locking_hint(std::string_view statement);

// SELECT list FROM one table [WHERE ..] [ORDER BY ..] [LIMIT ..], where no subquery names the table again: each row of
// the result is a row of the table, unless the list has an aggregate function.
struct PlainQuery {
  std::string table;        // its name, without quotes
  std::string list;         // empty: it only names columns, and the other clauses do not refer to it
  std::string from;         // FROM, the table and its alias
  std::string rest;         // WHERE and ORDER BY
  std::string limit;        // its one or two expressions, with a comma between them
  bool limit_last = false;  // LIMIT offset, count
  bool has_subquery = false;
};
std::optional<PlainQuery> plain_query(std::string_view statement);

}  // namespace ndb::sql
