#include "client/block_lock.h"

#include "base/check.h"
#include "client/retry.h"

namespace ndb::client::detail {

Failure BlockLock::await_refill(Cluster& cluster) {
  constexpr Time kLookForInterruption = 100 * kMillisecond;
  if (!block_.is_refilling) return {};
  const Failure busy{Error::lock_timeout, "another thread is reserving AUTO_INCREMENT numbers"};
  Retry retry(cluster, kNever);  // the refill has its own deadline
  retry.obey_lock_wait_timeout();
  while (block_.is_refilling) {
    if (!retry.allows(busy)) return retry.explain(busy);
    block_.has_waiters = true;
    lock_.unlock();
    core_.wait(core_.now() + kLookForInterruption, [&] { return !block_.is_refilling; });
    lock_.lock();
  }
  return {};
}

BlockLock::Refill::Refill(BlockLock& owner) : owner_(owner) {
  NDB_CHECK(!owner.block_.is_refilling);
  owner.block_.is_refilling = true;
  owner.lock_.unlock();
}

BlockLock::Refill::~Refill() {
  owner_.lock_.lock();
  owner_.block_.is_refilling = false;
  if (std::exchange(owner_.block_.has_waiters, false)) unless_broken([&] { owner_.core_.test_conditions(); });
}

}  // namespace ndb::client::detail
