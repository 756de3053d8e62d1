// Brings the shared accounts up to date before MariaDB looks up the account of a new connection. It has no hook for
// that, but every login begins in its default authentication plugin.
#pragma once
#include "server.h"

namespace ndb::mariadb {

void catch_up_before_logins(bool on);  // REQUIRES: no session runs

}  // namespace ndb::mariadb
