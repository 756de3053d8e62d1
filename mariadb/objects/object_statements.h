// Statements that change shared views, triggers, routines, events and accounts (lib/objects/cache.h).
//
//   lock  ->  claim  ->  MariaDB changes this server  ->  commit  ->  release  ->  publish  ->  unlock
//
// A view or a trigger is locked by its name (name_claims.h), and any other object with its whole family.
#pragma once
#include "server.h"

#include "dictionary.h"
#include "object_changes.h"

namespace ndb::mariadb {

// Before the locks. False: the change only concerns this server. A replica waits here for the cluster.
Result<bool> is_shared_change(THD* thd, const ObjectChange& change);
// After the locks. The end of the statement commits, or gets the failure of this call, or the given refusal.
Failure claim_objects(THD* thd, const ObjectChange& change, const Failure& refusal = {});
void prepare_program_or_account(THD* thd);  // both, before the statement opens its first table
void finish_object_change(THD* thd);        // after any statement
bool repeats_another_server(THD* thd);      // as a script does that runs on each server
void warn_of_direct_write(THD* thd, std::string_view system_table);

// The statement has claimed these names. It waits a bounded time for their views and triggers to be current.
Failure prepare_tables(THD* thd, const std::vector<TableName>& names);
Failure bring_triggers(THD* thd, const TableName& table);  // before ALTER TABLE moves it into the cluster
// The local ones. `publish` shares their database, after all that may wait for other statements.
Failure share_objects_in(
    THD* thd, const std::vector<std::string>& databases,
    const std::function<Failure()>& publish = [] { return Failure{}; });

}  // namespace ndb::mariadb
