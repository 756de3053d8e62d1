// The metadata locks of an online ALTER TABLE on the other servers. As with InnoDB, it needs the table for itself at
// its start and at its end. For a job that is not held, the registrar takes the second lock.
#pragma once
#include "server.h"

#include "cluster_lock.h"
#include "view/job.h"

namespace ndb::mariadb {

class AlterationLock {
 public:
  AlterationLock(THD* thd, const meta::Table& t)
      : thd_(thd), table_(servers::Resource::of(t, servers::Mode::exclusive)) {}

  Failure take();
  Failure yield();   // another job has the table: it lets go for a while
  void has_begun();  // the cluster has accepted the change
  void watch(const view::Job& job);
  const Failure& timeout() const {
    return timeout_;
  }  // the job has waited for lock_wait_timeout, and must be cancelled

 private:
  THD* thd_;
  const servers::Resource table_;
  std::unique_ptr<ClusterLock> first_;
  Time blocked_since_ = kNever;
  Failure timeout_;
};

}  // namespace ndb::mariadb
