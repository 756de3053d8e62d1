// The statements that give a replica the shared views and routines (objects/object_store.h).
#pragma once
#include "server.h"

#include "feed/net_changes.h"
#include "log_file.h"
#include "long_values.h"

namespace ndb::mariadb {

bool holds_objects(const meta::Table& t);
// Takes the changes of this epoch. Of triggers, events and accounts, the error log gets one warning instead.
Result<LoggedStatements> statements_for_objects(feed::NetChanges& changes, Epoch epoch, LongValues& values);

}  // namespace ndb::mariadb
