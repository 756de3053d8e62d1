// Runs a whole statement again, where the session cannot restore its transaction (session.h): above all when another
// server has rebuilt a table, so that MariaDB has to open it anew.
//
// A prepared statement is prepared again, by MariaDB's own loop. A query is parsed again when it has ended, and before
// its client hears of that. Galera does the same after a conflict.
#pragma once
#include "server.h"

namespace ndb::mariadb {

void save_state_for_repetition(const THD& thd);  // before the statement evaluates anything

// The statement is about to fail with error 1213. It runs again if it is autocommitted, has sent nothing to its client,
// and has no effect that outlasts its rollback.
void repeat_statement_if_safe(THD* thd);

}  // namespace ndb::mariadb
