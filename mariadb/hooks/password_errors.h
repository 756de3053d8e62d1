// Keeps max_password_errors in force. MariaDB forgets its counts of wrong passwords whenever the engine reloads the
// accounts, so the engine counts them, too.
#pragma once
#include "server.h"

#include "object_name.h"

namespace ndb::mariadb {

// Counts a login that is about to get its answer. True: its account is blocked, although MariaDB does not know that.
bool count_login(THD* thd);
void note_accounts_reloaded();
void forget_password_errors(const std::function<bool(const ObjectName&)>& of_account);

}  // namespace ndb::mariadb
