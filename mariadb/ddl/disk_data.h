// Disk Data in MariaDB, whose parser has lost most of NDB's syntax for it.
//
//  * TABLESPACE and STORAGE of a table are parsed, but the name is dropped, and the .frm keeps neither. The engine
//    finds the name in the statement, and keeps both in the catalog alone.
//  * STORAGE of a column is an option of the engine, which the rewriter spells (compat/rewriter.h).
//  * A statement about a tablespace or a log file group is the value in SET ndb_disk_data = '..'.
#pragma once
#include "server.h"

#include "meta/table.h"

namespace ndb::mariadb {

extern ha_create_table_option column_options[];

meta::Storage storage_of(const Field& field);
// What this statement says about the table's storage. The rest stays.
void take_storage_options(THD* thd, const HA_CREATE_INFO& options, meta::Table* t);
void take_storage_of_model(THD* thd, meta::Table* t);                     // in CREATE TABLE .. LIKE
void append_storage_clause(const TABLE_SHARE& share, String* statement);  // for SHOW CREATE TABLE, as NDB prints it

// The check function of ndb_disk_data: it carries the statement out.
int run_disk_statement(THD* thd, st_mysql_sys_var* variable, void* result, st_mysql_value* value);

}  // namespace ndb::mariadb
