// Locks on tables in the whole cluster (docs/internals/TABLES.md, "Table locks"). They belong to a connection, and end
// with its lease. The requests of other clients wait, and fail with lock_timeout after their deadline.
#pragma once
#include "client/cluster.h"
#include "meta/table_locks.h"

namespace ndb::client {

class TableLocker {
 public:
  explicit TableLocker(Cluster& cluster) : cluster_(cluster) {}

  // Asked about ten times a second, with what the call is waiting for. A failure ends the call.
  using Patience = std::function<Failure(const Failure& obstacle)>;
  // Returns when the transactions that were using these tables have ended. Call unlock() even if it fails.
  // `id`: random, not 0, and never used for another lock.
  Failure lock(meta::TableLockId id, std::vector<meta::LockedTable> tables, const Patience& patience);
  Failure unlock(meta::TableLockId id, const Patience& patience) { return lock(id, {}, patience); }
  bool is_granted(meta::TableLockId id);  // of any client: its owner no longer waits for a transaction
  // A worker enforces a lock until it has the version of the catalog that ends it.
  bool all_workers_know(Version version);

 private:
  Cluster& cluster_;
};

}  // namespace ndb::client
