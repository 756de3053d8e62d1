#include "client/reads/table_lock_wait.h"

namespace ndb::client::detail {

TableLockWait::TableLockWait(Core& core, const Cluster& cluster) : core_(core), cluster_(cluster), retry_(cluster_) {
  retry_.obey_lock_wait_timeout();
}

Failure TableLockWait::pause() {
  Failure refusal{Error::lock_timeout, {}};
  bool machine_has_waited = false;
  core_.with([&](ClientMachine& m) { machine_has_waited = !m.acts_for_sql_server(); });
  if (machine_has_waited) return refusal;
  if (!retry_.allows(refusal)) return retry_.explain(refusal);
  retry_.pause();
  return {};
}

}  // namespace ndb::client::detail
