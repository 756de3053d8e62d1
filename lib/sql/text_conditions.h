// Conditions on columns that SQLite compares as texts. The data nodes compare as the column does, while SQLite may
// apply another collation, or take '01' for 1. A condition may choose rows only if it leaves out none that SQLite would
// accept.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "sql/plan.h"

namespace ndb::sql {

// Marks as ignored the conditions that the running statement may evaluate otherwise than the data nodes would. Fails if
// SQLite itself would then drop rows that match.
Failure ignore_doubtful(const VirtualTable& t, std::vector<Condition>* all);

// The passes of a cursor whose conditions have IN lists: one for each combination of their values.
class Passes {
 public:
  struct List {
    std::size_t condition = 0;
    std::vector<std::pair<std::string, sqlite3_value*>> values{};  // as append_stored() has them; all differ
    std::size_t at = 0;
  };

  // Copies the values. A list with a value that rows of several stored forms may equal is ignored.
  Passes(const client::Table& table, std::vector<Condition> all);

  bool next();  // false: there is no further pass. Call it before the first one, too
  const std::vector<Condition>& conditions() const { return conditions_; }
  bool includes(Bytes image) const;  // a row belongs to one pass at most
  const List* innermost() const { return lists_.empty() ? nullptr : &lists_.back(); }  // it changes with each pass

 private:
  using Copy = std::unique_ptr<sqlite3_value, void (*)(sqlite3_value*)>;
  sqlite3_value* keep(sqlite3_value* value);
  bool read(const Condition& c, List* list);

  const client::Table& table_;
  std::vector<Condition> conditions_;
  std::vector<List> lists_;
  std::vector<Copy> copies_;
  bool begun_ = false;
};

}  // namespace ndb::sql
