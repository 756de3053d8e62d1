#include "log_position.h"

#include "client/reads/snapshot.h"
#include "connections.h"
#include "lock_wait.h"
#include "log_gate.h"
#include "log_settings.h"
#include "logged_table.h"
#include "meta/apply/apply_rules.h"
#include "os/files.h"

namespace ndb::mariadb {
namespace {

constexpr Time kCopyLook = 100 * kMillisecond;
constexpr Time kReplicaPatience = 30 * kSecond;  // half of the default slave_net_timeout

std::atomic<std::size_t> logged_commits{0};  // that are under way in the cluster

// LOCK_commit_ordered keeps further ones from beginning.
Failure await_logged_commits(const THD& thd) {
  const Time deadline = os::monotonic_now() + limits::kClientDeadline;
  while (logged_commits != 0) {
    if (thd.killed != NOT_KILLED) return {Error::cancelled, {}};
    if (os::monotonic_now() > deadline)
      return {Error::timed_out, "a commit that the binary log has is still under way"};
    my_sleep(50);
  }
  return {};
}

bool has_interim_table(const meta::Tables& tables) {
  for (const auto& [id, table] : tables) {
    if (is_interim(*table)) return true;
  }
  return false;
}

}  // namespace

void LogPosition::note_logged() {
  if (!std::exchange(is_logged_, true)) logged_commits++;
}

void LogPosition::end_transaction() {
  if (std::exchange(is_logged_, false)) logged_commits--;
  tables_.reset();
}

Failure LogPosition::begin_snapshot(const TakeSnapshot& take) {
  if (logs_cluster()) return meet_cluster_log(take);
  if (Failure failure = await_logged_commits(*thd_)) return failure;
  return take().failure();
}

// The log's thread needs LOCK_commit_ordered. A dump lacks the copy of a running ALTER TABLE, so it waits for its end.
Failure LogPosition::meet_cluster_log(const TakeSnapshot& take) {
  const Time deadline = os::monotonic_now() + std::max(metadata_lock_timeout(*thd_), kSecond);
  std::optional<LogGate::Hold> hold;
  mysql_mutex_unlock(&LOCK_commit_ordered);
  SCOPE_EXIT([this] {
    mysql_mutex_lock(&LOCK_commit_ordered);
    note_snapshot_position(thd_);
  });
  do {
    hold.emplace();
    const Result<Epoch> epoch = take();
    if (!epoch) return epoch.failure();
    Result<meta::Tables> tables = hold->await(thd_, *epoch, deadline);
    if (!tables) return tables.failure();
    if (!has_interim_table(*tables)) {
      tables_ = std::move(*tables);
      dictionary().refresh(os::monotonic_now());
      return {};
    }
    hold.reset();
    const LockWait shown(thd_, "Waiting for ALTER TABLE to finish its copy");
    log_gate().rest(kCopyLook);
  } while (os::monotonic_now() < deadline);
  return {Error::row_locked, "ALTER TABLE is copying a table"};
}

Failure LogPosition::check_definition(const meta::Table& t) const {
  if (!tables_ || !is_logged(t)) return {};
  const meta::Table* then = tables_->find(t.id);
  if (then != nullptr && meta::rules::as_defined(*then) == meta::rules::as_defined(t)) return {};
  return {Error::snapshot_table_changed, {}};
}

Failure await_cluster_log(THD* thd, Time patience) {
  if (!logs_cluster()) return {};
  if (!connections().in_contact()) return {Error::unreachable, connections().trouble()};
  const auto cluster = connections().get();
  if (!cluster) return cluster.failure();
  const auto now = (*cluster)->snapshot();
  if (!now) return now.failure();
  return LogGate::Hold().await(thd, now->epoch(), os::monotonic_now() + std::max(patience, kSecond)).failure();
}

void await_reset_log(THD* thd) {
  if (thd->lex->sql_command != SQLCOM_RESET || (thd->lex->type & REFRESH_MASTER) == 0 || thd->is_error()) return;
  (void)await_cluster_log(thd, kReplicaPatience);
}

// Participants prepare in the reverse order of their arrival. This call makes the log one, without a write.
void let_log_prepare_last(THD* thd) {
  if (!logs_own_writes()) return;
  mysql_mutex_lock(&LOCK_commit_ordered);
  note_snapshot_position(thd);
  mysql_mutex_unlock(&LOCK_commit_ordered);
}

void catch_up_with_replica(THD* thd) {
  if (std::string_view(thd->query(), thd->query_length()).starts_with("SET @slave_connect_state"))
    (void)await_cluster_log(thd, kReplicaPatience);
}

}  // namespace ndb::mariadb
