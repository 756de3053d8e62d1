// GET_LOCK() and its family across servers. MariaDB's own functions keep the sessions of one server apart, and count
// repeated calls. The session that has a name there also takes it from the registrar.
#pragma once
#include "server.h"

namespace ndb::mariadb {

// Both REQUIRE: no session runs.
void replace_lock_functions();
void restore_lock_functions();

void release_ended_names(THD* thd);  // a reset of the connection ends its locks without a word to the engine

}  // namespace ndb::mariadb
