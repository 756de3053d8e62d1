// The CHECK constraints of one table. SQLite evaluates them, in a database without tables or files.
#pragma once
#include <vector>

#include "store/row.h"

struct sqlite3;
struct sqlite3_stmt;

namespace ndb::client {

class Checks {
 public:
  explicit Checks(const meta::Table& t);  // REQUIRES: the table outlives this
  ~Checks();
  Checks(const Checks&) = delete;
  Checks& operator=(const Checks&) = delete;

  const Failure& malformed() const { return malformed_; }
  Failure test(const store::RowShape& shape, Bytes image) const;  // check_violation names the check

 private:
  const meta::Table& table_;
  sqlite3* db_ = nullptr;
  std::vector<sqlite3_stmt*> statements_;
  Failure malformed_;
};

}  // namespace ndb::client
