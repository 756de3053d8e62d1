// The partitions against which a statement has tested its new rows. DROP PARTITION on another server keeps the table,
// so the data nodes would take a row whose partition has gone since the statement began.
//
// Once the rows are at the data nodes, the client knows of every earlier DROP PARTITION (Table::rules_view), and a
// later one waits for the transaction. So the statement sends its rows, calls check(), and only then commits.
#pragma once
#include "server.h"

#include <map>

#include "meta/catalog.h"

namespace ndb::mariadb {

class TestedBounds {
 public:
  void note_insert(const TABLE& table, const meta::Table& t);
  void note_update(const TABLE& table, const meta::Table& t);
  bool empty() const { return tables_.empty(); }
  Failure check(const meta::Catalog& now) const;  // no_such_table, as if a copy had replaced it

 private:
  struct Tested {
    View rules_view = 0;
    std::string partitions;  // as the .frm image has them
  };
  std::map<TableId, Tested> tables_;
};

}  // namespace ndb::mariadb
