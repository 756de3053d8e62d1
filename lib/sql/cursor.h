// A cursor of the virtual table.
#pragma once
#include "handler/row_source.h"
#include "sql/lock_ahead.h"
#include "sql/locking_query.h"
#include "sql/look_ahead.h"
#include "sql/text_conditions.h"

namespace ndb::sql {

struct Cursor : sqlite3_vtab_cursor {
  explicit Cursor(VirtualTable& t) : sqlite3_vtab_cursor{}, table(t), rows(t.state->transaction, t.table) {}
  VirtualTable& table;
  handler::RowSource rows;
  bool holds = false;     // it locks its rows while the cluster's transaction is open, whatever the statement does
  bool is_alone = false;  // its statement reads one row by a key, and nothing else
  std::vector<WideNumbers::Use> uses;   // of its columns, by SQLite's numbers; empty unless that matters
  std::shared_ptr<LockingQuery> query;  // if the statement has a locking clause
  int plan = kScan;
  const char* plan_text = nullptr;     // its address tells the places of a statement apart
  std::uint64_t started = 0;           // OpenCursors::next_start(); an inner loop starts after the outer one
  std::optional<Passes> passes;        // if the plan has IN lists
  std::optional<std::int64_t> number;  // of the present row, once SQLite has asked; an UPDATE asks twice
  LookAhead look_ahead{*this};
  LockAhead lock_ahead;
};

}  // namespace ndb::sql
