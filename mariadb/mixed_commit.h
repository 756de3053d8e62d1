// The cluster cannot keep a prepared transaction beyond its session. A failure could therefore divide a *mixed* commit:
// one that has written to the cluster and to another transactional engine. The engine refuses it before either has
// committed, unless the session has ndb_allow_mixed_commits.
//
// Temporary tables, the binary log and a replica's position do not count. Nor do engines without rollback, such as
// MyISAM and Aria: their writes are no part of a commit, beside InnoDB as little as here.
#pragma once
#include "server.h"

namespace ndb::mariadb {

Failure check_commit_is_unmixed(THD* thd);
// After a statement. If the transaction has touched an engine that cannot prepare, such as Aria, MariaDB will commit
// the engines one by one, whatever they answer. So a mixed transaction ends here.
void refuse_unprepared_mix(THD* thd);
void note_write_to_system_table(THD* thd, std::string_view table);  // the statement locks it for that

}  // namespace ndb::mariadb
