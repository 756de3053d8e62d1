// Saves a cursor the round trip for each of its look-ups, in a join, a correlated subquery or an IN list.
//
// SQLite asks for one key at a time, and does not say where its values come from. But it has just read them from the
// cursor of the outer loop, so they equal columns of that cursor's row. That cursor has its next rows in memory, and
// the same columns of those give the next keys, which are then fetched together (handler/lookup_cache.h). If the outer
// cursor looks rows up itself, its next rows are those of its own next keys.
//
// A key that was foreseen wrongly is never asked for, so a guess cannot change a result. Where nothing can be foreseen,
// or the table has few rows for so many keys, the statement gets a copy of the table (handler/table_copy.h).
#pragma once
#include <functional>

#include "handler/locking.h"
#include "sql/plan.h"

namespace ndb::sql {

class LookAhead {
 public:
  explicit LookAhead(Cursor& cursor) : cursor_(cursor) {}

  // Positions the cursor on rows in memory. False: it has to ask the data nodes itself.
  // REQUIRES: it takes no locks, the transaction has not changed the table, and no other statement runs.
  Result<bool> start(const std::vector<Condition>& all, bool sorted);
  // The same for a cursor that locks. It locks the rows of the next keys, too, as far as it need not wait for them.
  // REQUIRES: the statement writes, the transaction locks ranges and has not changed the table, and no write waits.
  Result<bool> start_locked(const std::vector<Condition>& all, bool sorted, handler::Locking locking);
  void forget() { place_ = nullptr; }  // the cursor starts without it

 private:
  // These return false to stop, and so do the functions that call them.
  using EachRow = std::function<bool(Bytes image)>;
  using EachKey = std::function<bool(client::Values)>;

  bool find_place(const std::vector<Condition>& all);
  void find_sources();
  const Cursor* outer() const;
  int listed_part() const;
  bool next_keys(const EachKey& each) const;
  bool next_rows(const EachRow& each) const;
  Failure consider_copy();
  Failure fetch(handler::Locking locking = {});
  bool start_in_copy(const std::vector<Condition>& all);
  Failure start_at(Bytes rows, const std::vector<Condition>& all, bool sorted);

  Cursor& cursor_;
  Lookup lookup_;
  std::string key_;                     // its values, encoded
  LookupPlace* place_ = nullptr;        // null: the cursor's rows are not those of a key
  handler::TableCopy* copy_ = nullptr;  // null: the cursor locks
  const Cursor* outer_ = nullptr;
  std::uint64_t outer_started_ = 0, started_ = 0;  // when the sources were found
  std::vector<int> sources_;                       // for each value, a column of outer_; -1 = it stays the same
};

}  // namespace ndb::sql
