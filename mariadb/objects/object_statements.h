// Statements that change views, triggers, routines, events and accounts.
//
//   lock the family  ->  MariaDB changes this server  ->  commit in the cluster  ->  publish  ->  unlock
//
// A failure before the commit undoes the local change. For a view the first two steps change places, since no hook
// comes earlier. A trigger has the lock of its table instead.
#pragma once
#include "server.h"

namespace ndb::mariadb {

bool may_change_objects(const LEX& lex);
// The statement has passed its checks of privileges, and is about to lock this table of `mysql` for writing.
void prepare_object_change(THD* thd, std::string_view system_table);
void share_changed_objects(THD* thd);   // after the statement
bool repeats_another_server(THD* thd);  // as a script does that runs on each server
void admit_event_run(THD* thd);         // before a statement of an event
int share_existing_objects(THD* thd, st_mysql_sys_var*, void* result, st_mysql_value* value);  // ndb_share_existing

}  // namespace ndb::mariadb
