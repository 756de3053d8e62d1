// The boundary between MariaDB and the engine. MariaDB catches no exception, so none may cross it. A failed NDB_CHECK
// of the engine or its client library is an exception, too.
//
// A fault is logged, and costs its session the transaction, with error 1296: the outcome of a commit is then unknown.
// If it has hit a connection to the cluster, that one is broken for all its sessions, and the server makes a new one.
#pragma once
#include "server.h"

#include <exception>

namespace ndb::mariadb {

void log_fault(const std::exception& fault) noexcept;
void fail_statement(const std::exception& fault) noexcept;  // that of this thread; it logs the fault, too

// For work outside a statement. False: it has ended in a fault.
template <class Work>
bool contain(const Work& work) {
  try {
    work();
    return true;
  } catch (const std::exception& fault) {
    log_fault(fault);
    return false;
  }
}

// For work inside a statement. Returns the work's result, or `failed` after a fault.
template <class Work, class... Failed>
auto guarded(const Work& work, Failed... failed) -> decltype(work()) {
  try {
    return work();
  } catch (const std::exception& fault) {
    fail_statement(fault);
    return decltype(work())(std::move(failed)...);
  }
}

// Each puts the guard around the calls that are set.
void guard_engine(handlerton* engine);
void guard_info_engine(handlerton* engine);

template <st_mysql_audit& kPlugin>
int guard_audit_plugin(void*) {
  static const auto notify = kPlugin.event_notify;
  kPlugin.event_notify = [](THD* thd, unsigned int kind, const void* event) {
    contain([&] { notify(thd, kind, event); });
  };
  return 0;
}

}  // namespace ndb::mariadb
