// How a statement compares the columns of virtual tables, according to the program that SQLite has compiled for it.
//
// SQLite tells a virtual table neither the affinity of a comparison, nor a collation that comes from a subquery or from
// the terms of an OR. The program has both, also for views, triggers and the declarations of local tables. Reading it
// costs as much as preparing the statement again.
#pragma once
#include <map>
#include <set>
#include <string>
#include <utility>

#include "sql/sqlite.h"

namespace ndb::sql {

// What any comparison of one column does. All false: none was found.
struct Compared {
  std::set<std::string> collations;
  bool numeric = false;  // it takes a text for the number that it spells
  // A text column gets the values of a row-value IN one by one. SQLite then tests its rows with the column's own
  // affinity and collation, in place of those of the IN.
  bool in_row_value = false;
  bool row_value_collated = false, row_value_numeric = false;  // the IN has others

  Compared& operator|=(const Compared& other);
};

class Comparisons {
 public:
  Comparisons(sqlite3* db, const std::string& statement);  // finds none if EXPLAIN fails

  Compared of(const sqlite3_vtab* table, int column) const;
  bool loses_rows() const;  // SQLite tests a row-value IN with the wrong affinity or collation

  using Column = std::pair<std::string, int>;  // the table as EXPLAIN prints it

 private:
  std::map<Column, Compared> columns_;
};

}  // namespace ndb::sql
