// Saves a statement that writes the round trip for each key of a long IN list: it locks the next rows together, as its
// scans do. A short list locks its rows one after the other, so that two statements with the same list cannot deadlock.
#pragma once
#include "sql/plan.h"

namespace ndb::sql {

class LockAhead {
 public:
  // Positions the cursor on the row with this primary key, if there is one. False: it has to read the row itself.
  // REQUIRES: `all` are the conditions of its present pass; it locks for a statement that writes.
  Result<bool> start(Cursor& c, const std::vector<Condition>& all, Bytes key);
  void forget() { rows_.clear(); }

 private:
  struct Row {
    std::string key, image;  // no image: there is no such row
  };
  Failure lock_next(const Cursor& c, const std::vector<Condition>& all);

  std::vector<Row> rows_;  // in the order of the list
  std::size_t next_ = 0;
};

}  // namespace ndb::sql
