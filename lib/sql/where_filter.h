// A whole WHERE clause on one table as a filter for the data nodes, which passes exactly the rows that SQLite would.
//
// It knows comparisons of a column with a constant expression, BETWEEN, IN with a list, IS NULL, AND, OR and NOT. The
// clause is that of a translated statement (translate.h), in which exact constants are encoded.
#pragma once
#include <optional>
#include <set>
#include "client/cluster.h"
#include "sql/phrase.h"
#include "sql/sqlite.h"

namespace ndb::sql {

struct NamedTable {  // the only one of a SELECT
  client::Table table;
  std::string alias;  // or its name

  // The column that is named at this place, as `column` or `alias.column`; *at is behind it then.
  std::optional<std::uint16_t> take_column(Phrase tokens, std::size_t* at) const;
  std::optional<std::uint16_t> whole_column(Phrase tokens) const;  // if the tokens are nothing else
};

struct WhereFilter {
  std::string filter;              // store/filter.h
  std::set<std::uint16_t> equal;   // columns that are compared for equality
  std::set<std::uint16_t> listed;  // columns in an IN, or beside an OR
};
// Nothing: the data nodes cannot evaluate all of it.
std::optional<WhereFilter> where_filter(sqlite3* db, const NamedTable& source, Phrase condition);

}  // namespace ndb::sql
