// Enforces table locks (meta/table_locks.h) on the requests of clients, where they enter the cluster.
//
// When a worker learns of a lock, it notes the transactions that use its tables: the *users*. They may go on, and no
// other one gets in. The lock is the owner's once every worker has said, in one view, that its users are gone.
//
// A user's reads without locks belong to no transaction, and go to any worker. So an owner that has to wait for users
// lets all such reads in, and shuts them out again with its last question.
//
// The users of the global read lock are the commits that are under way. It holds back all later ones.
#pragma once
#include <map>
#include <set>

#include "txn/commit/coordinator.h"

namespace ndb::txn {

class TableGate {
 public:
  TableGate(Context& context, const Replicas& replicas, Clients& clients, Participant& participant,
            Coordinator& coordinator)
      : context_(context),
        replicas_(replicas),
        clients_(clients),
        participant_(participant),
        coordinator_(coordinator) {}

  // All three REQUIRE: the catalog has a lock. The refusal is lock_timeout, which every client repeats.
  Error admit(const TxnId& txn, std::uint16_t count, Bytes operations);
  Error admit_scan(std::uint64_t session, TableId table);
  bool holds_back_commit(const TxnId& txn, env::LinkId link, const wire::Execute& head, Bytes operations);
  void on_call(const wire::Message& m, env::LinkId link);  // wire::Type::table_users

 private:
  struct Lock {
    std::uint64_t owner = 0;
    Version since = 0;
    bool spares_servers = false, is_global = false;
    std::map<TableId, bool> tables;  // true: others may not read it
    std::set<TxnId> users;
    View admits_reads_in = 0;  // the owner cannot take it back from a node that is out of its group
    bool excludes(std::uint64_t session, TableId table, wire::Op op, const meta::Catalog& c) const;
  };
  void follow_catalog();
  void find_users(Lock* lock) const;
  bool users_are_gone(const Lock& lock) const;
  bool is_of_server(const TxnId& txn, env::LinkId link) const { return clients_.fence_of(link, txn.number).lease != 0; }
  bool is_settled(TableId table) const;

  // ---- the global read lock
  bool global_lock_covers(TableId table) const;
  void find_commits(Lock* lock) const;
  bool commits_are_complete(const Lock& lock) const;
  void turn_back_waiting_commits(const Lock& lock);

  Context& context_;
  const Replicas& replicas_;
  Clients& clients_;
  Participant& participant_;
  Coordinator& coordinator_;
  Version version_ = 0;  // of the catalog that `locks_` reflects
  std::map<meta::TableLockId, Lock> locks_;
};

}  // namespace ndb::txn
