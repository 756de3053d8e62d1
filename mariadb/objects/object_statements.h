// Statements that change views, triggers, routines, events and accounts.
//
//   lock the family  ->  MariaDB changes this server  ->  commit in the cluster  ->  publish  ->  unlock
//
// A failure before the commit undoes the local change. A view or a trigger has the claim on its name
// first (name_claims.h), and only a view then locks its family, too.
#pragma once
#include "server.h"

#include "dictionary.h"
#include "local_objects.h"

namespace ndb::mariadb {

bool may_change_objects(const LEX& lex);
// The statement has passed its checks of privileges, and is about to lock this table of `mysql` for writing.
void prepare_object_change(THD* thd, std::string_view system_table);
// The statement has claimed these names. It waits a bounded time for their views and triggers to be current.
void await_objects_of(THD* thd, const std::vector<TableName>& names);
// Until they are shared, sessions use them only with the lease. If the server dies before that, they go again.
Failure expect_objects(THD* thd, const ObjectNames& names);
// Before a RENAME TABLE of both tables and shared views (objects/rename_intent.h), and after any statement.
Failure intend_rename(THD* thd);
void settle_own_rename(THD* thd);
void share_changed_objects(THD* thd);   // after the statement
bool repeats_another_server(THD* thd);  // as a script does that runs on each server
void admit_event_run(THD* thd);         // before a statement of an event
int share_existing_objects(THD* thd, st_mysql_sys_var*, void* result, st_mysql_value* value);  // ndb_share_existing

}  // namespace ndb::mariadb
