// The file `ndb_binlog` in the data directory. Epochs without changes leave no trace in the log, so it tells a
// restarted server that it need not read them again. The cluster may have forgotten them.
#pragma once
#include "server.h"

#include "base/fields.h"
#include "base/ids.h"

namespace ndb::mariadb {

struct Bookmark {
  std::uint64_t cluster = 0;
  std::uint64_t sequence = 0;  // a log that ends with this GTID
  Epoch epoch = 0;             // ... is complete up to here
  NDB_FIELDS(cluster, sequence, epoch)

  static Bookmark read();  // empty if the file is missing or damaged
  Failure write() const;
};

}  // namespace ndb::mariadb
