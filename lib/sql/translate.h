// Translates a statement that touches exact columns (exact.h) into one that SQLite calculates correctly.
//
// SQLite silently compares and adds values of unknown types as text or as DOUBLE. So a statement that reads or writes
// such columns is parsed, each of its expressions gets a type, and operators and functions on exact values become those
// of functions.h: `b + 1` becomes ndb_add(b, x'..'). Constants are converted here. Comparisons stay, with both sides as
// encoded Numbers, so that SQLite and the data nodes can still use them to find rows.
//
//  The same rules hold everywhere:
//  * beside an exact value a number becomes exact, a DOUBLE as the number printed for it; a text is read as one;
//  * in text, and for functions on text and dates, an exact value is its text;
//  * a function that would calculate with a DOUBLE is refused, with a sentence that says what to write instead.
#pragma once
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/errors.h"
#include "sql/exact.h"

namespace ndb::sql {

struct Field {  // a column of a table, or of a query's result
  std::string name;
  ValueType type;
  bool hidden = false;                // not among those of `*`
  std::string origin;                 // "table.column" in lower case: an exact column of the cluster
  bool alias = false;                 // a name that AS gives in a SELECT's list
  std::optional<ValueType> merged{};  // without its table's name, if a RIGHT or FULL JOIN merges it with another column
};
struct TableColumns {
  std::vector<Field> fields;  // none: there is no such table
  std::string view;           // the CREATE VIEW statement, if it is a view
  std::string schema;         // "main" for the cluster's, "temp"; none: a function
};
// The schema may be empty.
using Tables = std::function<TableColumns(const std::string& schema, const std::string& table)>;

struct Translation {
  std::string sql;
  std::vector<ValueType> columns;  // of the result
  std::set<std::string> origins;   // the exact columns that are read
};
// REQUIRES: SQLite accepts the statement.
Result<Translation> translate(std::string_view statement, const Tables& tables);

}  // namespace ndb::sql
