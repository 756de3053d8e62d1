#include "write_gate.h"

#include "lock_wait.h"
#include "os/files.h"

namespace ndb::mariadb {

WriteGate& WriteGate::of(servers::Space space) {
  static WriteGate statements, commits;
  return space == servers::Space::commits ? commits : statements;
}

// Whoever closes the gate and then finds it empty has been seen by all who come later.
bool WriteGate::Pass::try_to_enter() {
  if (gate_.is_closed_) return false;
  gate_.inside_++;
  is_inside_ = true;
  if (gate_.is_closed_) leave();
  return is_inside_;
}

Failure WriteGate::Pass::enter(THD* thd) {
  constexpr ulong kLookMicroseconds = 10'000;
  if (is_inside_ || try_to_enter()) return {};
  const LockWait shown(thd, kBackupLockStage);
  for (const Time end = os::monotonic_now() + metadata_lock_timeout(*thd); !try_to_enter();
       my_sleep(kLookMicroseconds)) {
    if (shown.is_killed()) return {Error::cancelled, {}};
    if (os::monotonic_now() >= end) return {Error::row_locked, "another server holds the global read lock"};
  }
  return {};
}

void WriteGate::Pass::leave() {
  if (std::exchange(is_inside_, false)) gate_.inside_--;
}

}  // namespace ndb::mariadb
