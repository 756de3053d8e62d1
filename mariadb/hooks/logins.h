// Brings the shared accounts up to date before MariaDB looks up the account of a new connection. It has no hook for
// that, but every login begins in its default authentication plugin.
#pragma once
#include "server.h"

namespace ndb::mariadb {

void catch_up_before_logins(bool on);  // REQUIRES: no session runs
void begin_login(THD* thd);
// Before any answer. It refuses a login whose account is in doubt or blocked. False: the answer is not to a login.
bool finish_login(THD* thd);

}  // namespace ndb::mariadb
