// The extension gives SQLite a DECIMAL of more than 15 digits, and a BIGINT UNSIGNED from 2^63 on, as a text. Its
// column has a collation that compares such texts as numbers. An expression such as max(amount) loses that collation,
// and arithmetic rounds to a double.
//
// So this follows each column through the statement's program. The cursor then gives a number where a text would
// compare wrongly, and refuses a value that the statement would round.
#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sql/sqlite.h"
#include "store/row.h"

namespace ndb::sql {

struct VirtualTable;

class WideNumbers {
 public:
  // The later one counts if a statement has several.
  enum class Use : std::uint8_t {
    exact,       // it is only returned, stored, or compared under its own collation
    calculated,  // SQLite converts the text to a number
    compared,    // without an affinity, so only a number compares correctly
    misread,     // as a text under another collation, so nothing does
    mismatched,  // compared with a constant that SQLite has rounded
    copied,      // by CREATE TABLE .. AS, into a TEXT column without the collation
  };
  using Column = std::pair<std::string, int>;  // the table as EXPLAIN prints it

  // `tables`: all that the statement may use.
  WideNumbers(sqlite3* db, const std::string& statement, const std::set<const VirtualTable*>& tables);
  Use use_of(const sqlite3_vtab* table, int column) const;

 private:
  std::map<Column, Use> uses_;
};

// By the running statements, for each of SQLite's columns of the table. Empty: all are exact.
std::vector<WideNumbers::Use> uses_of_wide_numbers(const VirtualTable& t);

// Refuses the uses that are wrong even if the cursor gives no value.
Failure check_uses(const VirtualTable& t, const std::vector<WideNumbers::Use>& uses);

// False: the value is to be given as usual.
Result<bool> give_wide_number(const meta::Column& column, const store::Value& value, WideNumbers::Use use,
                              sqlite3_context* context);

}  // namespace ndb::sql
