// What a session relies on in the whole cluster: the lease under which its transaction began, its named locks, and the
// global read lock. A lock ends with its lease, but stays here until the session releases it.
#pragma once
#include "server.h"

#include "cluster_lock.h"
#include "log_gate.h"
#include "table_locks.h"

namespace ndb::mariadb {

class SessionLocks {
 public:
  using NamedLocks = std::map<std::string, std::unique_ptr<ClusterLock>>;
  struct ReadLock {
    enum class Reach : std::uint8_t { nothing, definitions, commits } reach = Reach::nothing;
    std::unique_ptr<HeldLock> of_programs;  // that are no SQL servers
    std::vector<std::unique_ptr<ClusterLock>> parts;
    std::unique_ptr<LogGate::Freeze> log;  // below feature level 13, those programs go on writing
    bool has_failed = false;
    bool holds_everywhere() const;
  };

  NamedLocks& named() { return named_; }
  ReadLock& read_lock() { return read_lock_; }
  // A refused change can end LOCK TABLES without the application's knowledge. The session then stays fenced.
  void note_lost_tables() { has_lost_tables_ = true; }
  void end_statement(const THD& thd);

  Failure open_table(THD* thd);  // waits until the server is current
  Failure begin_statement();
  static Failure lost_lease();  // ends a transaction that began under an earlier lease of this server
  Failure check_may_write() const;
  void end_transaction() { transaction_lease_ = 0; }
  meta::LeaseId lease() const { return transaction_lease_; }

 private:
  NamedLocks named_;
  ReadLock read_lock_;
  bool has_lost_tables_ = false;
  query_id_t statement_ = 0;
  meta::LeaseId statement_lease_ = 0, transaction_lease_ = 0;
};

}  // namespace ndb::mariadb
