// The engine's waits enforce max_statement_time themselves. The limit covers the statement's commit, which may carry
// writes that wait for locks, and all its retries.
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

inline bool has_timed_out_before_commit(const THD& thd) {
  return has_exceeded_statement_time(thd) && !thd.transaction->stmt.is_empty();
}

}  // namespace ndb::mariadb
