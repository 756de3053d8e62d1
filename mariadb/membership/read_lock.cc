#include "read_lock.h"

#include <backup.h>

#include "dictionary.h"
#include "errors.h"
#include "lock_wait.h"
#include "os/files.h"
#include "session.h"
#include "settings.h"

namespace ndb::mariadb {
namespace {

using Reach = SessionLocks::ReadLock::Reach;
using ClusterLocks = std::vector<std::unique_ptr<ClusterLock>>;

constexpr Time kOwnCommitsWait = 500 * kMillisecond;

Reach reach_at_home(const THD& thd) {
  if (thd.global_read_lock.is_acquired() || thd.current_backup_stage == BACKUP_LOCK_COMMIT) return Reach::commits;
  return thd.current_backup_stage == BACKUP_WAIT_FOR_FLUSH ? Reach::definitions : Reach::nothing;
}

// The part of the session's lock at home that stops transactions.
class CommitBlock {
 public:
  explicit CommitBlock(THD* thd) : thd_(thd) {
    if (!thd->global_read_lock.is_acquired()) mdl_iterate(find_stage, this);
  }

  void lift() {
    if (stage_ != nullptr) return stage_->downgrade_lock(MDL_BACKUP_WAIT_DDL);
    if (!thd_->global_read_lock.is_acquired()) return;
    const auto disables_checkpoints = std::exchange(thd_->global_disable_checkpoint, 0);
    thd_->global_read_lock.unlock_global_read_lock(thd_);
    thd_->global_disable_checkpoint = disables_checkpoints;
  }

  bool restore(ulong seconds) {
    Dummy_error_handler quiet;
    thd_->push_internal_handler(&quiet);
    const ulong usual = std::exchange(thd_->variables.lock_wait_timeout, seconds);
    const bool is_restored = try_to_restore();
    thd_->variables.lock_wait_timeout = usual;
    thd_->pop_internal_handler();
    if (!is_restored) lift();
    return is_restored;
  }

 private:
  static int find_stage(MDL_ticket* ticket, void* block, bool) {
    CommitBlock& self = *static_cast<CommitBlock*>(block);
    const bool is_stage =
        ticket->get_key()->mdl_namespace() == MDL_key::BACKUP && ticket->get_type() == MDL_BACKUP_WAIT_COMMIT;
    if (is_stage && ticket->get_ctx() == &self.thd_->mdl_context) self.stage_ = ticket;
    return 0;
  }

  bool try_to_restore() {
    if (stage_ != nullptr) {
      thd_->current_backup_stage = BACKUP_WAIT_FOR_FLUSH;
      return !run_backup_stage(thd_, BACKUP_LOCK_COMMIT);
    }
    Global_read_lock& own = thd_->global_read_lock;
    return !own.lock_global_read_lock(thd_) && !flush_tables(thd_, FLUSH_ALL) &&
           !own.make_global_read_lock_block_commit(thd_);
  }

  THD* thd_;
  MDL_ticket* stage_ = nullptr;  // null: FLUSH TABLES WITH READ LOCK
};

servers::Resource all_definitions() {
  servers::Resource resource = servers::Resource::right_to_change();
  resource.mode = servers::Mode::shared;
  return resource;
}

ClusterLock& ask_for(THD* thd, ClusterLock::Resources resources, ClusterLocks* locks) {
  return *locks->emplace_back(std::make_unique<ClusterLock>(thd, servers::Claim{.resources = std::move(resources)}));
}

// Statements elsewhere may wait for a transaction that the lock at home holds up, and statements at home may wait for
// the cluster's lock. So the session never waits long for one of the two while it has the other.
Failure stop_statements(THD* thd, ClusterLocks* locks) {
  const ulong timeout_s = thd->variables.lock_wait_timeout;
  const Time end = os::monotonic_now() + metadata_lock_timeout(*thd);
  CommitBlock at_home(thd);
  for (ulong patience_s = 1; thd->killed == NOT_KILLED; patience_s *= 2) {
    ClusterLock& lock = ask_for(thd, {all_definitions(), WriteGate::lock_of(servers::Space::statements)}, locks);
    Failure failure = lock.await(std::min(kOwnCommitsWait, end - os::monotonic_now()), kBackupLockStage);
    if (failure.error != Error::row_locked || os::monotonic_now() >= end) return failure;
    at_home.lift();
    if (Failure f = lock.await(end - os::monotonic_now(), kBackupLockStage))
      return f.error == Error::unreachable ? Failure{Error::timed_out, f.text} : f;  // nothing is locked
    if (at_home.restore(std::min(patience_s, timeout_s))) return {};
    locks->pop_back();
    if (!at_home.restore(timeout_s) && thd->killed == NOT_KILLED) return failure;
  }
  return {Error::cancelled, {}};
}

Failure stop_other_servers(THD* thd, Reach reach, ClusterLocks* locks) {
  if (!membership().is_active()) return dictionary().catalog().failure();
  if (Failure f = membership().await_current(thd)) return f;
  if (Failure f = reach == Reach::commits ? stop_statements(thd, locks) : Failure{}) return f;
  const servers::Resource last =
      reach == Reach::commits ? WriteGate::lock_of(servers::Space::commits) : all_definitions();
  return ask_for(thd, {last}, locks).await(metadata_lock_timeout(*thd), kBackupLockStage);
}

// It comes last. The data nodes wait for a moment without commits, which busy servers would never leave them.
Failure stop_programs_and_log(THD* thd, SessionLocks::ReadLock* held) {
  auto lock = HeldLock::stop_other_programs(thd, nullptr);
  if (!lock) return lock.failure();
  held->of_programs = std::move(*lock);
  held->log = std::make_unique<LogGate::Freeze>();
  return await_cluster_log(thd, metadata_lock_timeout(*thd));
}

bool is_beyond_reach(Error error) {
  return error == Error::unreachable || error == Error::no_write_right || error == Error::single_user;
}

}  // namespace

// Without the cluster or the right, the lock still serves for the local tables. The session then cannot use the others.
void follow_read_lock(THD* thd) {
  const Reach reach = reach_at_home(*thd);
  SessionLocks::ReadLock& held = Session::of(thd).locks().read_lock();
  if (reach < held.reach) held = {};
  if (std::exchange(held.reach, reach) == reach || !settings::shares_read_lock(thd)) return;
  Failure failure = stop_other_servers(thd, reach, &held.parts);
  if (!failure && reach == Reach::commits) failure = stop_programs_and_log(thd, &held);
  if (!failure) return;
  held.of_programs.reset();
  held.parts.clear();
  held.log.reset();
  held.has_failed = is_beyond_reach(failure.error);
  if (held.has_failed) return warn(thd, "the lock holds only on this server: " + failure.sentence());
  held = {};
  if (thd->global_read_lock.is_acquired()) thd->global_read_lock.unlock_global_read_lock(thd);
  backup_end(thd);
  if (!thd->is_error()) thd->get_stmt_da()->reset_diagnostics_area();
  report_change(thd, failure);
}

}  // namespace ndb::mariadb
