// What a server remembers of its objects across a restart, in three files of its data directory.
#pragma once
#include "local_objects.h"

namespace ndb::mariadb {

class ObjectLists {
 public:
  ObjectLists();   // as they were saved
  Failure save();  // the sessions see them from then on
  void send_later(const ObjectName& name);

  std::uint64_t cluster = 0;
  // Those that it has from the cluster, or has given to it. So it finds out which were dropped while it was down.
  ObjectNames shared;
  ObjectNames unsent;  // it has yet to tell the cluster of their state
  ObjectUses tied;     // they are local only because their tables are
  std::uint64_t unsent_at_s = 0;

 private:
  template <class List>
  Failure save(std::string_view file, const List& list, List* saved) const;

  ObjectNames saved_shared_, saved_unsent_;
  ObjectUses saved_tied_;
};

}  // namespace ndb::mariadb
