// Keeps two runs from changing one cluster at the same time. It is a named lock in the catalog (meta/table_locks.h), so
// it ends with its process, or with its lease.
#pragma once
#include "cli/tool.h"
#include "meta/table_locks.h"

namespace ndb::cli {

class RunLock {
 public:
  explicit RunLock(Tool& tool) : tool_(tool) {}
  ~RunLock();
  RunLock(const RunLock&) = delete;
  RunLock& operator=(const RunLock&) = delete;

  // False: another run still has it at the deadline.
  bool take(Time deadline);
  void keep();     // REQUIRES: a call every few seconds, so that a restarted data node sees the owner
  bool confirm();  // takes it again if it has ended. False: another run has taken it meanwhile

 private:
  bool is_taken_by_another() const;
  Failure ask();

  Tool& tool_;
  std::shared_ptr<client::Cluster> cluster_;  // null: the run has no lock
  meta::TableLockId id_ = 0;
};

}  // namespace ndb::cli
