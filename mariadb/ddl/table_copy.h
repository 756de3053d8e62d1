// The plain path of ALTER TABLE: MariaDB copies the rows itself. A table lock keeps all writers waiting from the start,
// or only during the last pass of an online copy (online_copy.h, meta/online_copies.h).
//
//   MariaDB                                  the cluster
//   creates a second table                   the table gets a copy (meta/table_locks.h)
//   copies the rows                          they are committed in parts; in the end, the table is locked
//   renames the table away                   nothing
//   ==== renames the second table ========== the copy replaces the table
//   drops the old table                      nothing
//
// The end of the statement ends the lock, and with it a copy that has not replaced its table. On the way to another
// engine, there is only the lock, under which MariaDB drops the table (departures.h).
#pragma once
#include "server.h"

#include <set>

#include "dictionary.h"
#include "kept_values.h"
#include "table_locks.h"
#include "tested_keys.h"

namespace ndb::mariadb {

class Binding;
class OnlineCopy;
class TableWriter;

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
  // The same without a lock. Null: this server cannot follow the table's writers.
  static Result<TableCopy*> begin_online(TABLE& source, const client::Table& old, std::vector<std::string> parents);
  ~TableCopy();
  static TableCopy* of(THD* thd);  // null: the statement copies no table of the cluster

  // `result`: what the table is to become. The rows are tested against its foreign keys from `first_new_key` on.
  Failure create(const char* path, meta::Table result, std::size_t first_new_key, const Alter_info& statement);
  Failure create(meta::Table result, std::size_t first_new_key);  // one that the engine fills itself
  TableName name() const;                                         // of the copy, in the cluster
  bool stays_in_cluster() const { return !path_.table.empty(); }
  TableName name_at(const char* path) const;  // in the cluster, of MariaDB's table with this path
  bool is_at(const char* path) const { return stays_in_cluster() && path_.is(TableName::of_path(path)); }
  void keep_counter() { keeps_counter_ = true; }  // AUTO_INCREMENT goes on where the table's last writer has left it
  bool is_online_from(const TABLE& table) const { return online_ != nullptr && &table == &source_; }
  void begin_rows(TABLE& copy);  // MariaDB has opened it
  // These two return a handler's status. The first REQUIRES: is_online_from().
  int read_row(Binding& source, uchar* record);
  int write_row(TableWriter& writer);  // record[0] of the copy
  Failure exchange(const TableName& name);

  const HeldLock* lock() const { return lock_.get(); }  // null: an online copy has yet to take it

 private:
  TableCopy(TABLE& source, meta::Table old);
  static TableCopy* give_to_statement(std::unique_ptr<TableCopy> copy);
  Failure claim_table();
  Failure lock_table(const std::vector<std::string>& parents, const std::optional<meta::LockedTable>& companion);
  Failure check_is_unaltered() const;
  Failure stop_writers(const std::vector<std::string>& parents);
  Failure test_parents(TableWriter& copy);
  void end();
  bool leaves_out(TABLE& copy) const;  // its record[0], which has lost its partition

  TABLE& source_;  // open while the rows are copied
  THD* thd_;
  const meta::Table old_;
  const std::set<std::vector<std::string>> referenced_;  // its columns, by the foreign keys of other tables
  std::unique_ptr<OnlineCopy> online_;
  TestedKeys tested_keys_;  // of that
  std::unique_ptr<HeldLock> lock_;
  TABLE* copy_ = nullptr;
  TableName path_;
  meta::Table result_;
  std::vector<bool> dropped_partitions_;
  bool reorganises_partitions_ = false;
  bool only_moves_rows_ = false;  // between partitions
  bool keeps_all_rows_ = false;
  bool keeps_counter_ = false;
  std::vector<Field*> origins_;  // in the source, of the copy's fields; null for a new one
  std::optional<KeptValues> kept_;
};

}  // namespace ndb::mariadb
