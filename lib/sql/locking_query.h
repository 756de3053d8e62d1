// One run of a statement with a locking clause (locking_clause.h). Its cursors share it.
//
// A cursor cannot tell which of its rows SQLite will use, and a lock cannot be given back. So a plain query first runs
// as a query of its own for the *candidates*: without locks and without LIMIT. They are locked in their order, until
// there are enough. If one has changed meanwhile, that starts again. The statement itself then sees only these rows.
//
// Any other statement locks each row that its cursors deliver. So does every statement that has to lock ranges.
#pragma once
#include <memory>
#include <unordered_map>

#include "sql/locking_clause.h"
#include "sql/plan.h"

namespace ndb::sql {

class LockingQuery {
 public:
  // For a cursor that SQLite opens now. Null: its statement has no locking clause.
  static Result<std::shared_ptr<LockingQuery>> of_running_statement(Session::State& s);

  // Before a cursor on this table starts, with the values of its conditions.
  Failure prepare(VirtualTable& t, std::span<sqlite3_value*> values);
  handler::Locking locking(const VirtualTable& t) const;  // for its cursors
  // The rows that a cursor on this table has to return; null: it reads them as usual.
  const std::vector<std::string>* chosen(const VirtualTable& t) const;
  bool looks_for_candidates(const VirtualTable& t) const { return looking_ && t.table.id() == table_; }
  std::int64_t number_of_candidate(const client::Table& table, Bytes image);

 private:
  Result<bool> choose(VirtualTable& t, std::span<sqlite3_value*> values);
  Result<bool> lock_candidates(VirtualTable& t, const std::string& sql, std::uint64_t wanted);

  sqlite3_stmt* statement_ = nullptr;
  handler::Locking locking_;
  bool plain_ = false;
  TableId table_ = 0;  // of a plain query
  bool looking_ = false;
  RowNumbers numbers_;
  std::unordered_map<std::int64_t, std::uint64_t> hashes_;  // of the candidates' images, by their numbers
  std::optional<std::vector<std::string>> chosen_;
};

}  // namespace ndb::sql
