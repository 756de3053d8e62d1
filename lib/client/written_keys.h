// An index of one table's keys in Transaction::written(). It reads each entry of that log once.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "store/row.h"

namespace ndb::client::detail {

class WrittenKeys {
 public:
  void catch_up(Bytes log, TableId table, const store::RowShape& shape);
  void truncate(std::size_t log_bytes);  // a rollback has cut the log
  bool contains(const std::string& identity) const { return identities_.contains(identity); }

 private:
  struct FirstWrite {
    std::size_t offset;  // in the log
    std::set<std::string>::iterator identity;
  };
  std::set<std::string> identities_;  // store::RowShape::identity
  std::vector<FirstWrite> first_writes_;
  std::size_t indexed_bytes_ = 0;
};

}  // namespace ndb::client::detail
