// The file `ndb_objects` in the data directory lists the objects that this server has from the cluster, or has given to
// it. So it finds out which were dropped while it was down, and leaves its own objects alone.
#pragma once
#include "local_objects.h"

namespace ndb::mariadb {

struct SharedList {
  std::uint64_t cluster = 0;
  std::set<ObjectName> names;
  friend bool operator==(const SharedList&, const SharedList&) = default;
};

SharedList read_shared_list();
Failure write_shared_list(const SharedList& list);

}  // namespace ndb::mariadb
