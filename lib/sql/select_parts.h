// The clauses of a SELECT from one table, without subqueries and windows.
#pragma once
#include <optional>

#include "sql/phrase.h"

namespace ndb::sql {

struct SelectParts {
  struct Column {
    Phrase expression;
    std::string alias;  // empty: it has none
  };
  std::vector<Column> columns;
  std::string table, alias;
  Phrase source;  // what follows FROM
  Phrase where;   // with its keyword; empty: there is none
  std::vector<Phrase> groups;
  Phrase having;
  std::vector<Phrase> order;  // without their directions
  bool has_limit = false;
};

// `tokens` begin with SELECT, and go on to the end of a statement that SQLite accepts. Nothing: the SELECT has another
// form, or a `*`, a COLLATE or a random number.
std::optional<SelectParts> select_parts(Phrase tokens);

}  // namespace ndb::sql
