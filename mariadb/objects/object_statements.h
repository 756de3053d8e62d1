// Statements that change views, triggers, routines, events and accounts.
#pragma once
#include "server.h"

namespace ndb::mariadb {

bool may_change_objects(const LEX& lex);
void note_statement_begins();
bool share_changed_objects(THD* thd);   // after the statement. True: other servers have something to learn
bool repeats_another_server(THD* thd);  // as a script does that runs on each server
int share_existing_objects(THD* thd, st_mysql_sys_var*, void* result, st_mysql_value* value);  // ndb_share_existing

}  // namespace ndb::mariadb
