#include "session_locks.h"

namespace ndb::mariadb {

bool SessionLocks::ReadLock::holds_everywhere() const {
  if (has_failed || std::ranges::any_of(parts, &ClusterLock::is_lost)) return false;
  return of_programs == nullptr || !of_programs->check();
}

Failure SessionLocks::open_table(THD* thd) {
  meta::LeaseId lease = 0;
  do {
    lease = membership().lease();
    if (Failure f = membership().await_current(thd)) return f;
  } while (lease != membership().lease());
  if (std::exchange(statement_, thd->query_id) != thd->query_id || thd->system_thread != NON_SYSTEM_THREAD)
    statement_lease_ = lease;
  return {};
}

Failure SessionLocks::lost_lease() {
  return {Error::lease_expired,
          "the transaction was aborted because this server has lost its lease: all data nodes have stopped, or the "
          "server was cut off from them or paused for longer than HeartbeatIntervalDbApi allows"};
}

// Changes have not waited for the metadata locks of a transaction whose lease has ended.
Failure SessionLocks::begin_statement() {
  if (!read_lock_.holds_everywhere()) {
    return {Error::fenced,
            "the global read lock of this session does not hold on the other servers; release it, or take it with "
            "ndb_share_read_lock = OFF"};
  }
  const meta::LeaseId lease = transaction_lease_ != 0 ? transaction_lease_ : statement_lease_;
  if (lease != 0 && lease != membership().lease()) {
    statement_ = 0;  // a repetition has the same id, but opens its tables anew
    return lost_lease();
  }
  transaction_lease_ = lease;
  return {};
}

void SessionLocks::end_statement(const THD& thd) {
  const bool starts_afresh = thd.get_command() == COM_RESET_CONNECTION || thd.get_command() == COM_CHANGE_USER;
  if (starts_afresh || thd.lex->sql_command == SQLCOM_UNLOCK_TABLES) has_lost_tables_ = false;
}

Failure SessionLocks::check_may_write() const {
  if (has_lost_tables_) return {Error::fenced, "this session has lost its table locks; run UNLOCK TABLES"};
  const auto lost = std::ranges::find_if(named_, [](const auto& lock) { return lock.second->is_lost(); });
  if (lost == named_.end()) return {};
  return {Error::fenced, fmt::format("this session has lost the named lock '{}'; release it", lost->first)};
}

}  // namespace ndb::mariadb
