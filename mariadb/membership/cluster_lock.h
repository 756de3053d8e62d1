// A session's lock at the registrar. It ends with this object, or with the server's lease.
#pragma once
#include "server.h"

#include "membership.h"

namespace ndb::mariadb {

class ClusterLock {
 public:
  using Resources = std::vector<servers::Resource>;

  // Waits as MariaDB would for a metadata lock: row_locked after lock_wait_timeout, cancelled after KILL, or deadlock.
  // Null: the cluster has no members.
  static Result<std::unique_ptr<ClusterLock>> take(THD* thd, Resources resources);

  // The verdict is `granted` if they are free, or else `blocked`.
  static Result<servers::Verdict> ask(THD* thd, Resources resources);

  ClusterLock(THD* thd, servers::Claim claim);  // only asks for it
  ~ClusterLock();                               // returns when the lock is free on all servers
  ClusterLock(const ClusterLock&) = delete;
  ClusterLock& operator=(const ClusterLock&) = delete;

  // The timeout counts only while something is known to be in the way.
  Failure await(Time timeout, const char* stage);
  servers::Verdict verdict() const;
  bool is_lost() const { return verdict().state == servers::Verdict::State::refused; }
  void give_up();  // from any thread; it is then lost
  const Resources& resources() const { return resources_; }

 private:
  void release();

  THD* thd_;
  const servers::Claim::Kind kind_;
  const Resources resources_;
  const Membership::AgentPointer agent_;
  servers::ClaimId id_ = 0;
};

// A statement that waits for its locks at home, and will then claim these.
class Intention {
 public:
  Intention(const THD& thd, ClusterLock::Resources resources);
  ~Intention();
  Intention(const Intention&) = delete;
  Intention& operator=(const Intention&) = delete;

  static bool concerns(const ClusterLock& lock);  // one of its tables, for which the claim has yet to come
  // Before a lock ends: waits up to a second for that claim. As on one server, the statement then goes before the
  // readers and writers that wait on the others.
  static void await_claim(const ClusterLock& lock);

 private:
  my_thread_id connection_;
  ClusterLock::Resources resources_;
};

enum class Changed : std::uint8_t { tables, objects };  // the second includes the first
// Returns when every other server obeys the dictionary's catalog and the stored objects, or serves nothing that they
// concern. KILL does not end it. `thd` may be null.
Failure publish(THD* thd, Changed what);

// The session has claimed this table, so the registrar orders it with the sessions of other servers.
bool has_claimed(my_thread_id connection, const servers::Resource& table);

}  // namespace ndb::mariadb
