// How a read locks the rows that it returns. Locks stay until the transaction ends.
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
};

inline constexpr std::uint32_t kLockedTogether = 256;  // a good batch for an owner that reads all rows

}  // namespace ndb::handler
