#include "sequence_lock.h"

#include "os/files.h"
#include "settings.h"

namespace ndb::mariadb {

Failure SequenceLock::await_turn(THD* thd) {
  constexpr std::chrono::milliseconds kLookForKill(50);
  const Time patience = std::max(settings::lock_wait_timeout(thd), kSecond);  // a brief wait must not fail NOWAIT
  const Time began = os::monotonic_now();
  std::unique_lock lock(mutex_);
  while (!is_free_.wait_for(lock, kLookForKill, [&] { return users_ == 0; })) {
    if (thd->killed >= KILL_BAD_DATA) return {Error::cancelled, "interrupted"};
    if (os::monotonic_now() - began >= patience) return {Error::lock_wait_timeout, {}};
  }
  users_++;
  return {};
}

void SequenceLock::enter() {
  const std::lock_guard lock(mutex_);
  users_++;
}

void SequenceLock::leave() {
  const std::lock_guard lock(mutex_);
  if (--users_ == 0) is_free_.notify_one();
}

}  // namespace ndb::mariadb
