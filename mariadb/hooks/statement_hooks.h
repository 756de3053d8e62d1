// Tells a session's Statement of the events for which a storage engine gets no call.
#pragma once
#include "server.h"

namespace ndb::mariadb {

void hold_answers(THD* thd);  // from now on, the hooks run before each answer in the text protocol

// An audit plugin. Before each statement it brings the server's definitions up to date. Afterwards it
// tells the cluster of the databases and other objects that the statement has changed.
extern st_mysql_audit synchroniser;

}  // namespace ndb::mariadb
