// How a read locks the rows that it returns. Locks stay until the transaction ends, unless they are provisional.
#pragma once
#include "client/cluster.h"

namespace ndb::handler {

struct Locking {
  client::Lock lock = client::Lock::none;
  client::Wait wait = client::Wait::wait;
  // A scan locks so many rows in one round trip. With 1, it locks only the rows that its owner asks for.
  std::uint32_t batch = 1;
  bool reads_all = false;  // so a long scan may lock its next batch while its owner reads the present one
  bool to_end = false;     // its owner will want every row of a range, so all of it is locked at once
  bool newest = false;     // without a lock: it is for a rule of the table, and reads in no snapshot
  bool alone = false;      // without a lock: its statement reads one row by its key, and nothing else
  // Instead of `batch`: its owner will want so many rows at least. Beyond these, a scan locks up to a quarter too many.
  std::uint32_t needed = 0;
  bool recalls = false;  // the transaction keeps the rows, and does not ask for them again. Its owner collects no
  // write that cascades to them
  bool absent_keys = false;     // a key without a row is locked at every level
  std::uint32_t row_bytes = 0;  // of the rows, on average, if they have just been read without a lock
  bool provisional = false;     // its owner reports the rows that it uses (provisional_locks.h)
  // Where no range is locked: a scan first waits for the transactions that have put rows into its way, as in InnoDB.
  bool awaits_writers = false;
  bool shares_absent_keys = false;  // its owner updates or deletes, so a key without a row needs no exclusive lock
  bool ignores_snapshot = false;    // a row that has changed since the snapshot is no conflict (snapshot_conflicts.h)
};

inline constexpr std::uint32_t kLockedTogether = 256;  // a good batch for an owner that reads all rows

}  // namespace ndb::handler
