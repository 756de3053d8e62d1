// The plain path of ALTER TABLE: MariaDB copies the rows itself, while a table lock keeps all writers waiting.
//
//   MariaDB                                  the cluster
//   creates a second table                   the table is locked, and gets a copy (meta/table_locks.h)
//   copies the rows                          they are committed in parts
//   renames the table away                   nothing
//   ==== renames the second table ========== the copy replaces the table
//   drops the old table                      nothing
//
// The end of the statement ends the lock, and with it a copy that has not replaced its table. On the way to another
// engine, there is only the lock, under which MariaDB drops the table (departures.h).
#pragma once
#include "server.h"

#include "dictionary.h"
#include "table_locks.h"

namespace ndb::mariadb {

meta::Table named_as_copy(meta::Table t);
Failure check_is_no_copy(const TableName& name);  // of a new table
Failure await_readers(TABLE& table);              // of this server; new ones wait until the statement ends
Failure plan_copy(const TABLE& source);           // unless the statement has that plan already; fails if it is refused

// The copy of a table from another engine is held (meta::Hold) until it is full and nothing is left to wait for. From
// then on it must outlast the server, because MariaDB's recovery would drop the original.
Failure begin_arrival(const TABLE& source, const meta::Table& copy);
Failure complete_arrival(THD* thd);  // if there is one

class TableCopy {
 public:
  // It belongs to the statement. `parents`: of the foreign keys that the table gains.
  // `companion`: another table that changes with the exchange.
  static Result<TableCopy*> begin(TABLE& source, const meta::Table& old, const std::vector<std::string>& parents = {},
                                  const std::optional<meta::LockedTable>& companion = {});
  static TableCopy* of(THD* thd);  // null: the statement copies no table of the cluster

  // `result`: what the table is to become. The rows are tested against its foreign keys from `first_new_key` on.
  Failure create(const char* path, meta::Table result, std::size_t first_new_key, const Alter_info& statement);
  Failure create(meta::Table result, std::size_t first_new_key);  // one that the engine fills itself
  TableName name() const;                                         // of the copy, in the cluster
  bool stays_in_cluster() const { return !path_.table.empty(); }
  TableName name_at(const char* path) const;  // in the cluster, of MariaDB's table with this path
  bool is_at(const char* path) const { return stays_in_cluster() && path_.is(TableName::of_path(path)); }
  void spare_old_values(TABLE& copy) const;  // before its first row
  void restore_stored_columns(TABLE& copy) const;
  bool leaves_out(TABLE& copy) const;  // its record[0], which has lost its partition
  Failure exchange(const TableName& name);

  const HeldLock& lock() const { return *lock_; }

 private:
  TableCopy(TABLE& source, meta::Table old, std::unique_ptr<HeldLock> lock)
      : source_(source), thd_(source.in_use), old_(std::move(old)), lock_(std::move(lock)) {}
  bool keeps_stored_columns() const { return keeps_values_ || only_moves_rows_; }
  void fill_in_defaults(TABLE& copy) const;

  TABLE& source_;  // open while the rows are copied
  THD* thd_;
  const meta::Table old_;
  const std::unique_ptr<HeldLock> lock_;
  TableName path_;
  meta::Table result_;
  std::vector<bool> dropped_partitions_;
  bool reorganises_partitions_ = false;
  bool only_moves_rows_ = false;  // between partitions
  bool keeps_all_rows_ = false;
  bool keeps_values_ = false, spares_values_ = false;  // see schema::AlterPlan
  std::vector<Field*> origins_;                        // in the source, of the copy's fields; null for a new one
};

}  // namespace ndb::mariadb
