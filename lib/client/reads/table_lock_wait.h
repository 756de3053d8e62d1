// The wait of a read that the data nodes refuse because another client has locked its table.
//
// The machine repeats such a read until the client's deadline. In an SQL server each session has its own lock wait
// timeout, so the machine hands the refusal to the session's thread, which waits here.
#pragma once
#include "client/core.h"
#include "client/retry.h"

namespace ndb::client::detail {

class TableLockWait {
 public:
  TableLockWait(Core& core, const Cluster& cluster);
  TableLockWait(const TableLockWait&) = delete;
  TableLockWait& operator=(const TableLockWait&) = delete;

  Failure pause();  // after a refusal. No failure: try again

 private:
  Core& core_;
  Cluster cluster_;
  Retry retry_;
};

// Repeats `read`, which returns a Result, while its table is locked.
template <class Read>
auto read_when_unlocked(Core& core, const Cluster& cluster, const Read& read) {
  auto result = read();
  if (result.error() != Error::lock_timeout) return result;
  TableLockWait wait(core, cluster);
  while (result.error() == Error::lock_timeout) {
    if (Failure failure = wait.pause()) {
      result = std::move(failure);
      break;
    }
    result = read();
  }
  return result;
}

}  // namespace ndb::client::detail
