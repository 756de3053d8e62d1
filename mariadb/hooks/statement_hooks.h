// Work before and after a statement, for which a storage engine gets no call.
#pragma once
#include "server.h"

#include <functional>

namespace ndb::mariadb {

// Runs it when the statement has ended, and before the client hears of that.
void after_statement(THD* thd, std::function<void()> work);
// Shares what the statement has changed, and ends its locks on the other servers. It may be called more than once.
void finish_statement(THD* thd);
void hold_answers(THD* thd);  // from now on, the hooks run before each answer in the text protocol
// The cluster has made the whole ALTER TABLE. MariaDB's further calls to open, rename and drop tables are for its
// files.
void note_tables_are_final(const THD* thd);
bool are_tables_final(const THD* thd);

// A client may log in to a database that another server has just created. Call it once the server's logs are set up.
void hear_of_logins();

// An audit plugin. Before each login and each statement it brings the server's definitions up to date. Afterwards it
// tells the cluster of the databases and other objects that the statement has changed.
extern st_mysql_audit synchroniser;

}  // namespace ndb::mariadb
