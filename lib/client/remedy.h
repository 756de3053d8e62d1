// The remedy of each error: what must happen before the failed work can succeed.
//
// The client machine uses this table for single requests, and Retry (retry.h) uses it for larger units of work.
#pragma once
#include "base/errors.h"

namespace ndb::client {

enum class Remedy : std::uint8_t {
  fail,                 // no retry helps
  check_outcome,        // the work may have committed, so only idempotent work may be retried
  resend,               // a node was briefly unable to serve
  refresh_catalog,      // the request followed an outdated catalog; the machine fetches a newer one
  wait_for_capacity,    // a log, a stream or a disk is overloaded; no transaction conflicts with this one
  wait_for_slot,        // too many scans, snapshots or transactions are open; waiting while holding one can deadlock
  wait_for_lock,        // another client holds a row lock or a table lock
  restart_transaction,  // the transaction or scan has lost a conflict, or its state in the nodes
  restart_snapshot,     // every further read of this snapshot fails
  wait_for_cluster,     // no node has answered, although the machine has already waited for one
  wait_for_operator,    // the cluster is in single user mode
};

// The remedy is `fail` or `check_outcome` exactly if is_temporary() is false.
inline Remedy remedy_of(Error error) {
  switch (error) {
    case Error::outcome_unknown:
      return Remedy::check_outcome;
    case Error::stale_view:
    case Error::not_ready:
    case Error::node_failure:
      return Remedy::refresh_catalog;
    case Error::too_many_open:
      return Remedy::wait_for_slot;
    case Error::redo_full:
    case Error::stream_full:
    case Error::disk_overloaded:
    case Error::disk_timeout:
    case Error::too_slow:
      return Remedy::wait_for_capacity;
    case Error::lock_timeout:
      return Remedy::wait_for_lock;
    case Error::deadlock:
    case Error::row_changed:
    case Error::inactive_timeout:
    case Error::lease_expired:
    case Error::no_such_txn:
    case Error::scan_too_old:
    case Error::scan_interrupted:
      return Remedy::restart_transaction;
    case Error::snapshot_too_old:
    case Error::snapshot_interrupted:
    case Error::snapshot_table_changed:
      return Remedy::restart_snapshot;
    case Error::unreachable:
      return Remedy::wait_for_cluster;
    case Error::single_user:
      return Remedy::wait_for_operator;
    default:
      return is_temporary(error) ? Remedy::resend : Remedy::fail;
  }
}

// Whether a request that reads may succeed unchanged after a pause.
inline bool may_resend(Error error) {
  switch (remedy_of(error)) {
    case Remedy::resend:
    case Remedy::refresh_catalog:
    case Remedy::wait_for_capacity:
    case Remedy::wait_for_slot:
    case Remedy::wait_for_lock:
      return true;
    default:
      return false;
  }
}

}  // namespace ndb::client
