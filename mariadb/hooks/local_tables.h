// Tables of other engines in the databases that all servers share. ndb_local_tables says what becomes of them.
#pragma once
#include "server.h"

#include "dictionary.h"

namespace ndb::mariadb {

bool is_system_database(std::string_view name);
bool is_shared_database(const meta::Catalog& catalog, std::string_view name);  // and no system database
bool is_local_table(const TableName& name);                                    // this server has it in another engine
// It need not be in the catalog: the server may be cut off, now or when it created the database.
bool counts_as_shared(const std::string& database);
bool is_local_database(const std::string& name);  // it exists, but only on this server

bool may_choose_cluster_engine(THD* thd);  // the present CREATE or ALTER TABLE may

// Before a change of definitions takes its locks. MariaDB has yet to check the privileges, so a refusal that would tell
// a stranger about a table asks has_some_privilege() first.
Failure check_makes_no_local_table(THD* thd);
bool has_some_privilege(THD* thd, const TableName& name);

// Makes the present CREATE or ALTER TABLE use NDB instead of another engine, if the session wants that and
// enforce_storage_engine allows it. It works at any call of the engine before MariaDB checks the table's engine.
// `database`: of the new table. CREATE .. SELECT takes that table off the statement's list.
void substitute_engine(THD* thd, const char* database = nullptr);
void substitute_in_new_partitions(const TABLE& opened);  // the same for an ALTER TABLE that leaves it in the cluster

// While the engine creates a table:
bool asks_for_myisam_or_aria(THD* thd);
void warn_of_changed_meaning(THD* thd, const TABLE_SHARE& share, const meta::Table& t);  // of such a definition

void warn_of_new_local_table(THD* thd);  // after a statement

}  // namespace ndb::mariadb
