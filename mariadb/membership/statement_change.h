// A statement's change of definitions: it locks on all servers, commits, publishes, and unlocks.
#pragma once
#include "server.h"

#include "cluster_lock.h"
#include "missed_writes.h"
#include "table_locks.h"

namespace ndb::mariadb {

// What a Statement keeps for the functions below.
struct StatementChange {
  std::vector<std::unique_ptr<ClusterLock>> locks;
  std::unique_ptr<HeldLock> table_lock;  // it ends before those, so that no waiting statement meets it
  std::set<servers::Resource> locked;
  std::vector<MDL_ticket*> local_locks;
  Failure refusal;  // MariaDB may go on with the next table, which must not wait again
  std::optional<Changed> changed;
  std::unique_ptr<OwnDefinitions> own_definitions;
  bool is_open = false;
};

// Until the statement ends. Unless all are shared, it also keeps the global read lock of all servers away.
Failure lock_for_change(THD* thd, ClusterLock::Resources resources);
void keep_for_change(THD* thd, MDL_ticket* ticket);  // a lock of the transaction, which MariaDB would release earlier
// The statement returns only when all servers obey its change.
void note_change(THD* thd, Changed what);
// Publishes and unlocks, unless that is done. It must come before the client's answer.
void end_change(THD* thd);

}  // namespace ndb::mariadb
