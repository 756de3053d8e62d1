#include "log_position.h"

#include "binlog/copies.h"
#include "client/reads/snapshot.h"
#include "connections.h"
#include "lock_wait.h"
#include "log_file.h"
#include "log_gate.h"
#include "log_settings.h"
#include "meta/apply/apply_rules.h"
#include "os/files.h"
#include "statement.h"

namespace ndb::mariadb {
namespace {

constexpr Time kPositionPatience = 30 * kSecond;  // half of the default slave_net_timeout
constexpr Time kMonitorPatience = kSecond;        // a proxy must not take a lagging log for a dead server

std::atomic<std::size_t> logged_commits{0};  // that are under way in the cluster
std::atomic<bool> has_logged_commit_failed{false};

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

Failure await_gate(THD* thd, const LogGate::Condition& condition, Time patience) {
  const Time deadline = os::monotonic_now() + std::max(patience, kSecond);
  const LockWait shown(thd, "Waiting for the binary log");
  while (!shown.is_killed() && !log_gate().is_closed()) {
    if (!connections().in_contact()) return {Error::unreachable, connections().trouble()};
    if (log_gate().await(condition, LogGate::kBeat)) return {};
    if (os::monotonic_now() > deadline) return {Error::row_locked, "the binary log has not caught up"};
  }
  return {Error::cancelled, {}};
}

class LogHold {
 public:
  LogHold() = default;
  ~LogHold() {
    log_gate().with([this](binlog::Gate& gate) { gate.release(ticket_); });
  }
  LogHold(const LogHold&) = delete;
  LogHold& operator=(const LogHold&) = delete;

  Failure run_to(Epoch epoch, THD* thd, Time patience) const {
    log_gate().with([&](binlog::Gate& gate) { gate.allow(ticket_, epoch); });
    return await_gate(
        thd, [&](const binlog::Gate& gate) { return gate.reached() >= epoch; }, patience);
  }

 private:
  const binlog::Gate::Ticket ticket_ = log_gate().with(std::mem_fn(&binlog::Gate::hold));
};

}  // namespace

void LogPosition::note_logged() {
  if (!std::exchange(is_logged_, true)) logged_commits++;
}

void LogPosition::note_rollback() const {
  if (is_logged_) has_logged_commit_failed = true;
}

void LogPosition::end_transaction() {
  if (std::exchange(is_logged_, false)) logged_commits--;
  tables_.reset();
}

Failure LogPosition::begin_snapshot(const TakeSnapshot& take) {
  if (!logs_cluster()) {
    if (Failure failure = await_logged_commits(*thd_)) return failure;
    return take().failure();
  }
  has_read_position_ = use_in_query_ == binlog::PositionUse::direct;
  const LogHold hold;
  mysql_mutex_unlock(&LOCK_commit_ordered);  // the log's thread needs it
  SCOPE_EXIT([this] {
    mysql_mutex_lock(&LOCK_commit_ordered);
    note_snapshot_position(thd_);
  });
  const Result<Epoch> epoch = take();
  if (!epoch) return epoch.failure();
  if (Failure failure = hold.run_to(*epoch, thd_, metadata_lock_timeout(*thd_))) return failure;
  tables_ = log_gate().with(std::mem_fn(&binlog::Gate::tables));
  dictionary().refresh(os::monotonic_now());
  return {};
}

void LogPosition::begin_query(std::string_view text) {
  if (thd_->slave_thread || thd_->in_sub_stmt != 0) return;
  const binlog::PositionUse use = binlog::position_use_in(text);
  if (thd_->spcont == nullptr && thd_->stmt_arena->is_conventional()) use_in_query_ = use;
  if (use == binlog::PositionUse::none) return;
  if (use == binlog::PositionUse::direct) has_read_position_ = true;
  // A replica that comes from another server may be ahead, and MariaDB would refuse it.
  if (has_unlogged_commit_ || use == binlog::PositionUse::of_replica) return catch_up(kPositionPatience);
  if (use == binlog::PositionUse::direct) catch_up(kMonitorPatience);
}

void LogPosition::continue_query() {
  if (has_unlogged_commit_ && use_in_query_ != binlog::PositionUse::none) catch_up(kPositionPatience);
}

void LogPosition::catch_up(Time patience) {
  const binlog::Gate::Ticket question = log_gate().with(std::mem_fn(&binlog::Gate::ask));
  const auto is_answered = [&](const binlog::Gate& gate) { return gate.has_answered(question); };
  is_behind_ = static_cast<bool>(await_gate(thd_, is_answered, patience));
  if (is_behind_ || !std::exchange(has_unlogged_commit_, false)) return;
  const auto catalog = dictionary().catalog();
  if (!catalog) return;
  if (std::optional<rpl_gtid> last = last_gtid_of((*catalog)->cluster_id)) thd_->set_last_commit_gtid(*last);
}

// RESET MASTER returns when the log has its position again.
void LogPosition::end_statement() {
  if (!logs_cluster()) return;
  if (may_define(*thd_->lex)) note_commit();
  if (std::exchange(is_behind_, false)) warn(thd_, "the binary log has not caught up, and may lack earlier commits");
  if (thd_->is_error()) return;
  warn_of_ignored_log_settings(thd_);
  if (thd_->lex->sql_command == SQLCOM_RESET && (thd_->lex->type & REFRESH_MASTER) != 0)
    (void)await_cluster_log(thd_, kPositionPatience);
}

Failure LogPosition::check_definition(const meta::Table& t) const {
  if (!tables_ || !has_read_position_ || !binlog::is_logged(t)) return {};
  const meta::Table* then = tables_->find(t.id);
  if (then != nullptr && meta::rules::as_defined(*then) == meta::rules::as_defined(t)) return {};
  return {Error::snapshot_table_changed, {}};
}

bool are_logged_commits_settled() { return logged_commits == 0 && !has_logged_commit_failed; }

bool take_failed_logged_commit() { return has_logged_commit_failed.exchange(false); }

Failure await_cluster_log(THD* thd, Time patience) {
  if (!logs_cluster()) return {};
  if (!connections().in_contact()) return {Error::unreachable, connections().trouble()};
  const auto cluster = connections().get();
  if (!cluster) return cluster.failure();
  const auto now = (*cluster)->snapshot();
  if (!now) return now.failure();
  return LogHold().run_to(now->epoch(), thd, patience);
}

// Participants prepare in the reverse order of their arrival. This call makes the log one, without a write.
void let_log_prepare_last(THD* thd) {
  if (!logs_own_writes()) return;
  mysql_mutex_lock(&LOCK_commit_ordered);
  note_snapshot_position(thd);
  mysql_mutex_unlock(&LOCK_commit_ordered);
}

}  // namespace ndb::mariadb
