// DROP PARTITION and TRUNCATE PARTITION delete their rows in place.
//
//   writers wait     a scan finds the keys             a failure changes nothing
//   everybody waits  one transaction deletes the rows
//   ================ its durable commit =============
//                    DROP PARTITION changes the definition; a crash before that leaves the partition, empty
//
// Rows that exceed one transaction go in several, with a warning. So do all rows below feature level 10, without locks.
#pragma once
#include "server.h"

#include "table_locks.h"
#include "table_rows.h"

namespace ndb::mariadb {

// A failure may leave its error in the session.
class PartitionRemoval {
 public:
  PartitionRemoval(TABLE& table, const meta::Table& t) : table_(table), t_(t), rows_(table, TableName::of(t)) {}

  Failure find(const Alter_info& statement);
  Failure remove();  // the table stays locked until the statement ends

 private:
  bool goes() const;  // record[0]

  TABLE& table_;
  const meta::Table t_;
  TableRows rows_;
  std::vector<bool> partitions_;
  std::vector<std::string> keys_;
  std::unique_ptr<HeldLock> lock_;  // against writers
};

}  // namespace ndb::mariadb
