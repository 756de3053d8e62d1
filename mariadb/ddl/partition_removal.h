// TRUNCATE PARTITION, and a DROP PARTITION without a copy. Each has one commit.
//
//                    TRUNCATE PARTITION                 DROP PARTITION
//   writers wait     a scan finds the keys              a scan finds no row, or else the statement is refused
//   everybody waits  one transaction deletes the rows
//   ================ its durable commit =============== one entry changes the definition
#pragma once
#include "server.h"

#include "table_locks.h"
#include "table_rows.h"

namespace ndb::mariadb {

// A failure may leave its error in the session.
class PartitionRemoval {
 public:
  PartitionRemoval(TABLE& table, const meta::Table& t) : table_(table), t_(t), rows_(table, TableName::of(t)) {}

  Failure truncate(const Alter_info& statement);
  Result<bool> has_rows(const Alter_info& statement);  // the partitions that it names; takes no lock

  Failure check_is_empty(const Alter_info& statement);
  Failure lock_table();  // after check_is_empty(), until the statement ends

 private:
  Failure choose_partitions(const Alter_info& statement);
  Failure stop_writers();
  bool goes() const;  // record[0]

  TABLE& table_;
  const meta::Table t_;
  TableRows rows_;
  std::vector<bool> partitions_;
  std::unique_ptr<HeldLock> lock_;  // against writers
};

}  // namespace ndb::mariadb
