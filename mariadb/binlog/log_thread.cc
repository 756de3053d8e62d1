#include "log_thread.h"

#include "binlog/cluster_log.h"
#include "connections.h"
#include "guard.h"
#include "log_file.h"
#include "log_gate.h"
#include "log_input.h"
#include "log_settings.h"
#include "os/spill_file.h"
#include "server_dialect.h"
#include "torn_log.h"

namespace ndb::mariadb {
namespace {

constexpr Time kLogRetry = 500 * kMillisecond, kWatchRetry = 10 * kSecond, kLogStartPatience = 5 * kSecond;
constexpr Time kWarningInterval = 60 * kSecond;  // while the trouble only changes its form
constexpr std::uint64_t kLagIsTrouble_ms = 10'000;

std::uint64_t unix_now_ms() { return static_cast<std::uint64_t>(os::unix_now_ns() / kMillisecond); }

Failure check_can_log() {
  if (Failure failure = check_server_can_log()) return failure;
  const auto catalog = dictionary().catalog();
  return catalog && connections().in_contact() ? check_cluster_can_log(**catalog) : Failure{};
}

// Virtual columns may need time zones, which a starting server loads later. init_file may wait for the log, though.
void await_started_server() {
  const auto is_wanted = [](const binlog::Gate& gate) { return gate.awaited() != 0 || gate.open_question() != 0; };
  while (mysqld_server_started == 0 && !log_gate().with(is_wanted) && log_gate().rest(LogGate::kBeat)) {
  }
}

}  // namespace

LogThread& log_thread() {
  static LogThread instance;
  return instance;
}

void LogThread::start() {
  if (opt_bootstrap || !(logs_cluster() || logs_own_writes())) return;
  if (logs_cluster() && mysqld_server_started == 0) {
    Failure refusal = mysql_bin_log.is_open() ? cut_torn_group() : Failure{};  // the next start would not look there
    if (!refusal) refusal = check_can_log();
    if (refusal) {
      sql_print_error("NDB: %s", refusal.sentence().c_str());
      unireg_abort(1);
    }
    log_ignored_settings();
  }
  if (!logs_cluster()) begin_watch();
  time_ms_ = unix_now_ms();
  log_gate().set_closed(false);
  thread_ = std::thread([this] { run(); });
  const Time deadline = os::monotonic_now() + kLogStartPatience;
  while (!has_begun_ && connections().in_contact() && os::monotonic_now() < deadline) log_gate().rest(kMillisecond);
}

void LogThread::stop() {
  log_gate().set_closed(true);
  if (thread_.joinable()) thread_.join();
}

std::uint64_t LogThread::lag_ms() const {
  const std::uint64_t logged = time_ms_;
  return logs_cluster() ? std::max(unix_now_ms(), logged) - logged : 0;
}

std::string LogThread::trouble() const {
  const std::lock_guard lock(mutex_);
  if (!trouble_.empty() || lag_ms() < kLagIsTrouble_ms) return trouble_;
  return fmt::format("is {} s behind with its binary log", lag_ms() / 1000);
}

void LogThread::note_trouble(const std::string& clause) {
  const std::lock_guard lock(mutex_);
  const std::string earlier = std::exchange(trouble_, clause);
  if (clause.empty() || clause == earlier) return;
  if (!earlier.empty() && os::monotonic_now() < warned_ + kWarningInterval) return;
  warned_ = os::monotonic_now();
  sql_print_warning("NDB: this server %s", clause.c_str());
}

void LogThread::run() {
  BackgroundSession session;
  for (Time pause = 0; log_gate().rest(pause);) {
    pause = kLogRetry;
    if (!connections().in_contact()) continue;
    Failure failure{Error::internal, {}};
    contain([&] {
      const auto cluster = private_connection();
      if (!cluster) {
        failure = cluster.failure();
      } else {
        failure = logs_cluster() ? write_log(session, **cluster) : watch_->run(session, **cluster);
      }
    });
    if (failure.error == Error::cancelled) continue;
    if (logs_cluster()) {
      contain([&] { note_trouble("cannot write its binary log, and keeps trying: " + failure.sentence()); });
    } else if (!is_temporary(failure.error)) {
      pause = kWatchRetry;
      contain([&] { note_trouble("cannot tell whether its binary log is complete: " + failure.sentence()); });
    }
  }
}

Failure LogThread::write_log(BackgroundSession& session, client::Cluster& cluster) {
  const std::uint64_t generation = connections().generation();
  if (Failure refusal = check_can_log()) return refusal;
  const std::uint64_t id = cluster.catalog()->cluster_id;
  os::SpillFile space(mysql_tmpdir);
  binlog::LongValues values(
      cluster, space, [] { return private_connection(); }, [] { return log_gate().is_closed(); });
  LogInput input(cluster, values);
  LogFile file(session.thd(), id, values, space);
  ServerDialect dialect(session.thd(), cluster);
  const auto with_gate = [](const auto& work) { log_gate().with(work); };
  binlog::ClusterLog log({id, input, file, dialect, space, values.parts(), with_gate}, cluster.catalog()->tables);
  if (log.epoch() == 0 && file.has_other_domains())
    sql_print_warning("NDB: the binary log has older GTIDs, which other servers lack; RESET MASTER removes them");
  while (true) {
    if (log.epoch() != 0 && !has_begun_.exchange(true)) await_started_server();
    Failure failure{Error::internal, {}};
    session.run(0, [&] {
      contain([&] { failure = log.step(cluster.now()); });
      if (failure) file.roll_back();
      if (Failure lost = file.keep_position()) failure = std::move(lost);
    });
    if (log_gate().is_closed() || generation != connections().generation()) failure = {Error::cancelled, {}};
    if (failure) {
      (void)log.save_bookmark();
      return failure;
    }
    if (const Epoch next = log.held_before(); next != 0)
      log_gate().await([&](const binlog::Gate& gate) { return gate.is_open_for(next); }, LogGate::kBeat);
    epoch_ = log.epoch();
    if (log.time_ms() != 0) time_ms_ = log.time_ms();
    if (lag_ms() >= kLagIsTrouble_ms && !log.why_it_waits().empty()) {
      note_trouble("gets no changes for its binary log: " + log.why_it_waits());
    } else if (log.time_ms() != 0) {
      note_trouble({});
    }
  }
}

void LogThread::begin_watch() {
  const auto tell = [this](const std::string& reason) {
    note_trouble(fmt::format("has a binary log that {}; set ndb_log_bin = ON, or its replicas stop there", reason));
  };
  watch_.emplace(LogWatch::Listener{[this] { has_begun_ = true; }, tell});
}

}  // namespace ndb::mariadb
