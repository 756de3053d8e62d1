// Takes or ends a lock on tables (meta/table_locks.h), without waiting. client/table_lock.h is the blocking form.
//
//   propose     a data node puts the lock into the catalog; repeated while another owner has a conflicting one
//   drain       every worker of every node in sync says, in one view, that the earlier transactions have ended
#pragma once
#include "client/machine.h"

namespace ndb::client {

class LockRequest {
 public:
  // Without tables, it ends the lock. `id`: random, and never used for another lock.
  LockRequest(meta::TableLockId id, std::vector<meta::LockedTable> tables) : id_(id), tables_(std::move(tables)) {}

  // Call it when the machine has stepped, and at wake(). Nothing: it is still under way.
  // REQUIRES: the machine has a catalog.
  std::optional<Failure> step(ClientMachine& machine, Time now);
  Time wake() const { return calls_.empty() ? next_try_ : kNever; }
  bool has_answers(ClientMachine& machine) const;
  const Failure& obstacle() const { return obstacle_; }  // what the last attempt has met
  void cancel(ClientMachine& machine);                   // the lock may exist all the same

 private:
  void ask(ClientMachine& machine);
  std::optional<Failure> take_proposal(ClientMachine& machine);
  std::optional<Failure> take_users(ClientMachine& machine);

  const meta::TableLockId id_;
  const std::vector<meta::LockedTable> tables_;
  bool proposed_ = false;
  bool admits_reads_ = false;  // in this round, because earlier transactions may need them (txn/locks/table_gate.h)
  std::vector<CallId> calls_;
  View view_ = 0;         // of the catalog from which the workers were chosen
  Version has_lock_ = 0;  // a catalog of this version or a later one knows whether the lock still holds
  std::size_t attempts_ = 0;
  Time next_try_ = 0;
  Failure obstacle_;
};

}  // namespace ndb::client
