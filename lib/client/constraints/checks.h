// The CHECK constraints of one table. SQLite evaluates them, in a database without tables or files.
#pragma once
#include <vector>

#include "store/row.h"

struct sqlite3;
struct sqlite3_stmt;

namespace ndb::client {

class Checks {
 public:
  // Whether they are cheap enough for the servers, which evaluate them when they alter a table.
  static Failure admit(const meta::Table& t);

  explicit Checks(const meta::Table& t) : Checks(t, false) {}  // REQUIRES: the table outlives this
  ~Checks();
  Checks(const Checks&) = delete;
  Checks& operator=(const Checks&) = delete;

  const Failure& malformed() const { return malformed_; }
  std::size_t rows_in_a_step() const;  // that a server may test, however costly they turn out
  Failure test(const store::RowShape& shape, Bytes image) const;  // check_violation names the check

 private:
  struct Search;
  Checks(const meta::Table& t, bool for_server);

  const meta::Table& table_;
  sqlite3* db_ = nullptr;
  sqlite3* originals_ = nullptr;
  bool searches_ = false;
  mutable std::uint64_t comparisons_ = 0;  // for the row under test
  std::vector<sqlite3_stmt*> statements_;
  Failure malformed_;
};

}  // namespace ndb::client
