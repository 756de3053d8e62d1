// Statements that move a partition's rows to or from another table. The cluster does not store partitions apart, so
// these statements copy the rows. One lock covers both tables, and one entry changes both (meta/table_locks.h):
//
//   statement                        the partitioned table's copy gets   the other table
//   EXCHANGE PARTITION               the other partitions and table      is replaced by a copy of the partition
//   CONVERT PARTITION .. TO TABLE    the other partitions                is made from a copy of the partition
//   CONVERT TABLE .. TO PARTITION    all rows of both                    is dropped
//
// A failure may leave its error in the session.
#pragma once
#include "server.h"

#include "table_copy.h"

namespace ndb::mariadb {

bool exchanges_partition(const LEX& statement);
bool converts_partition(const LEX& statement);

class PartitionMove {
 public:
  PartitionMove(TABLE& partitioned, meta::Table old)
      : thd_(partitioned.in_use), table_(partitioned), old_(std::move(old)) {}

  Failure exchange();
  // These two begin a TableCopy, which MariaDB completes as for DROP or ADD PARTITION. `result` is its definition.
  Failure convert_to_table(const char* path, meta::Table result, const Alter_info& statement);
  Failure convert_to_partition(const char* path, meta::Table result, const Alter_info& statement, TABLE& altered);

 private:
  struct Counters {  // the next AUTO_INCREMENT numbers
    std::uint64_t leaving = 0, staying = 0;
  };
  Failure lock(const TableName& other, meta::TableLockMode mode);
  Result<meta::Table> lock_existing(TABLE& other, meta::TableLockMode mode);
  Result<TableName> reserve_new_name();
  Result<Counters> split_counter(std::size_t partition);
  Failure copy_partition(std::size_t partition, meta::Table definition);

  THD* thd_;
  TABLE& table_;
  const meta::Table old_;
  TableCopy* copy_ = nullptr;
};

}  // namespace ndb::mariadb
