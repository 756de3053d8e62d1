#include "alteration_lock.h"

#include "dictionary.h"
#include "lock_wait.h"
#include "os/files.h"

namespace ndb::mariadb {

Failure AlterationLock::take() {
  auto lock = ClusterLock::take(thd_, {table_, servers::Resource::right_to_change()});
  if (lock) first_ = std::move(*lock);
  return lock.error() == Error::no_write_right ? Failure{} : lock.failure();
}

Failure AlterationLock::yield() {
  if (first_ == nullptr) return {};
  const std::uint64_t generation = dictionary().generation();
  first_.reset();
  membership().wait(kSecond, [&] { return dictionary().generation() != generation; });
  return take();
}

// The end of the statement publishes once more, and reports a failure.
void AlterationLock::has_begun() {
  if (first_ != nullptr) (void)publish(thd_, Changed::tables);
  first_.reset();
}

void AlterationLock::watch(const view::Job& job) {
  has_begun();
  if (!membership().is_active() || job.phase != name_of(meta::Phase::deciding)) return;
  const auto verdict = ClusterLock::ask(thd_, {table_});
  if (!verdict || verdict->state != servers::Verdict::State::blocked) return;
  thd_proc_info(thd_, kMetadataLockStage);
  const Time now = os::monotonic_now();
  blocked_since_ = std::min(blocked_since_, now);
  if (now - blocked_since_ >= metadata_lock_timeout(*thd_))
    timeout_ = {Error::row_locked, "it waited for " + verdict->reason};
}

}  // namespace ndb::mariadb
