// This server's way to the shared objects in the cluster (lib/objects/store.h).
#pragma once
#include "dictionary.h"
#include "local_objects.h"
#include "objects/store.h"

namespace ndb::mariadb {

bool is_object_table(const TableName& name);
// No user's table may take the cluster's name of such a table, as main.`mysql.ndb_objects` would.
Failure check_name_is_not_reserved(const TableName& name);

std::uint64_t own_server();  // as in ObjectStore::Entry
Failure check_contact();
objects::Member& object_member();

}  // namespace ndb::mariadb
