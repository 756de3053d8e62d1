// Table locks in the whole cluster (client/table_lock.h), for LOCK TABLES and for ALTER TABLE's copy.
//
// Metadata locks keep the sessions of all members apart, and the data nodes hold back all other clients. For the locks
// of those, a statement waits before it opens the table.
#pragma once
#include <atomic>

#include "server.h"

#include "client/table_lock.h"
#include "cluster_lock.h"

namespace ndb::mariadb {

class HeldLock {
 public:
  // Waits as MariaDB would for a metadata lock. `cluster`: the connection of the session.
  static Result<std::unique_ptr<HeldLock>> take(THD* thd, std::shared_ptr<client::Cluster> cluster,
                                                std::vector<meta::LockedTable> tables);
  // Against the programs that are no SQL servers, once metadata locks have stopped those that are. It stops the writers
  // of `table`, or all commits if that is null. The result is null below meta::kLevelWithGlobalLocks.
  static Result<std::unique_ptr<HeldLock>> stop_other_programs(THD* thd, const meta::Table* table);
  ~HeldLock();
  HeldLock(const HeldLock&) = delete;
  HeldLock& operator=(const HeldLock&) = delete;

  meta::TableLockId id() const { return id_; }
  Version since() const { return since_; }
  Failure check() const;                              // it has not ended, as far as the dictionary knows
  void end_everywhere() { ends_everywhere_ = true; }  // the destructor then waits until all workers know
  // For its end. Null: no statement of this server waits to claim its tables (Intention).
  std::shared_ptr<ClusterLock> awaited_claim() const;

 private:
  friend void tend_table_locks();
  explicit HeldLock(std::shared_ptr<client::Cluster> cluster);
  Failure acquire(THD* thd, std::vector<meta::LockedTable> tables, const char* stage);
  void await_end_everywhere() const;

  const std::shared_ptr<client::Cluster> cluster_;
  std::shared_ptr<ClusterLock> metadata_;
  std::atomic<Version> since_{0};  // 0: it is not granted yet
  bool ends_everywhere_ = false;
  meta::TableLockId id_ = 0;
};

// For LOCK TABLES and FLUSH TABLES .. WITH READ LOCK. Null: the statement's tables are locked only on this server.
Result<std::unique_ptr<HeldLock>> lock_named_tables(THD* thd, std::shared_ptr<client::Cluster> cluster);

enum class Access : std::uint8_t { read, write };
// Returns when no lock of another server is in the way, or when the transaction may be one that the lock waits for.
Failure await_access(THD* thd, const meta::Table& t, Access access);
bool is_write_locked(const meta::Table& t);  // by any server: only one connection can read it

// Periodically: keeps the owners connected to all data nodes, and ends the locks that could not be ended before. A lock
// that an operator or a data node has ended loses its metadata locks, too.
void tend_table_locks();

}  // namespace ndb::mariadb
