// After a crash, MariaDB completes or undoes its last definitions from its DDL log, which knows objects only by name.
// Other servers may have gone on with these names, so recovery may touch only the copy that an ALTER TABLE was making.
//
//   ALTER TABLE t ENGINE=NDB    creates the copy and fills it durably     recovery drops the copy
//   ======================================================== the DDL log notes that the copy is complete
//                               renames the copy, drops the original      recovery does the same
//
// Recovery ignores errors and runs once, so the backlog carries out the cluster's part.
#pragma once
#include "server.h"

#include "dictionary.h"

namespace ndb::mariadb {

bool is_recovering();
void end_recovery();
// Whether an ALTER TABLE in place has committed this version. Only then may recovery log it, and move its triggers.
bool cluster_has_definition(std::string_view version);
// Recovery wants to rename a table, or to drop it if the new name is empty.
void recover_table(const TableName& name, const std::string& new_name);

}  // namespace ndb::mariadb
