// One statement, prepared by SQLite: translated (translate.h) if it touches exact columns, whose values it returns as
// text.
#pragma once
#include <list>

#include "sql/group_table.h"
#include "sql/state.h"
#include "sql/translate.h"

namespace ndb::sql {

// Called for each column that SQLite reports while it prepares a statement: read or written, perhaps by a trigger.
// False: there is no such column (SQLite assumes that every table has a rowid).
bool note_column(Session::State& s, bool read, const char* table, const char* column, const char* trigger);

class Statement {
 public:
  explicit Statement(Session::State& s) : state_(s) {}
  ~Statement();  // forgets what was read for it
  Statement(const Statement&) = delete;
  Statement& operator=(const Statement&) = delete;

  Failure prepare(const std::string& sql);
  // After prepare(): lets the data nodes compute the aggregates that they can (statement_aggregates.cc).
  Failure push_aggregates();
  bool read_only() const { return sqlite3_stmt_readonly(stmt_) != 0; }
  const std::vector<std::string>& columns() const { return columns_; }  // their names
  ValueType type(std::size_t column) const { return column < types_.size() ? types_[column] : ValueType{}; }
  int step() { return sqlite3_step(stmt_); }
  // REQUIRES: step() gave SQLITE_ROW. The cells are good until the next step.
  const std::vector<Cell>& row();
  bool misread() const { return misread_; }  // a value was not of the type that the translation had found

 private:
  int compile(const std::string& sql);
  bool any_text(const std::string& sql, const std::function<bool(const std::string&)>& test);  // or of its views
  bool may_be_exact(const std::string& sql);
  Failure translate_it(const std::string& sql);
  TableColumns table(const std::string& schema, const std::string& table);
  TableColumns own_table(const std::string& schema, const std::string& table);
  void exact_cell(std::size_t column, Bytes encoded);

  Session::State& state_;
  sqlite3_stmt* stmt_ = nullptr;
  std::vector<std::string> columns_;
  std::vector<ValueType> types_;
  bool misread_ = false;
  std::vector<Cell> cells_;
  std::vector<std::string> texts_;  // of exact values
  std::list<GroupTable> groups_;
};

}  // namespace ndb::sql
