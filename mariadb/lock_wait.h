// While it lives, the session shows what it waits for, and the thread pool may run others.
#pragma once
#include "server.h"

#include "base/ids.h"
#include "statement_timeout.h"

namespace ndb::mariadb {

inline constexpr const char* kMetadataLockStage = "Waiting for table metadata lock";
inline constexpr const char* kBackupLockStage = "Waiting for backup lock";

inline Time metadata_lock_timeout(const THD& thd) {
  return static_cast<Time>(thd.variables.lock_wait_timeout) * kSecond;
}

class LockWait {
 public:
  LockWait(THD* thd, const char* stage) : thd_(thd) {  // `thd` may be null
    if (thd == nullptr) return;
    stage_before_ = thd_proc_info(thd, stage);
    thd_wait_begin(thd, THD_WAIT_META_DATA_LOCK);
  }
  ~LockWait() {
    if (thd_ == nullptr) return;
    thd_wait_end(thd_);
    thd_proc_info(thd_, stage_before_);
  }
  LockWait(const LockWait&) = delete;
  LockWait& operator=(const LockWait&) = delete;

  // As in MariaDB's own waits, a client that has gone counts, too.
  bool is_killed() const {
    if (thd_ == nullptr) return false;
    return thd_->killed != NOT_KILLED || has_timed_out_before_commit(*thd_) ||
           (thd_->vio_ok() && !thd_->is_connected());
  }

 private:
  THD* thd_;
  const char* stage_before_ = nullptr;
};

}  // namespace ndb::mariadb
