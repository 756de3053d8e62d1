// max_statement_time where MariaDB's timer does not enforce it. That timer stops before a statement's commit, which may
// carry writes that wait for locks. It also starts anew whenever the engine retries the statement.
#pragma once
#include "server.h"

namespace ndb::mariadb {

inline bool has_exceeded_statement_time(const THD& thd) {
  const ulonglong limit_us = thd.variables.max_statement_time;
  if (limit_us == 0) return false;
  if (thd.system_thread != NON_SYSTEM_THREAD) return false;
  if (thd.spcont != nullptr) return false;  // the statements of a routine have no timers of their own
  return microsecond_interval_timer() - thd.start_utime >= limit_us;
}

inline bool has_timed_out_in_commit(const THD& thd) {
  if (!thd.get_stmt_da()->is_set()) return false;      // the statement is still running, and so is its timer
  if (thd.transaction->stmt.is_empty()) return false;  // it has committed
  return has_exceeded_statement_time(thd);
}

}  // namespace ndb::mariadb
