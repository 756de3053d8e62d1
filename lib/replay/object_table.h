// The tables in which SQL servers share their objects (objects/store.h), in a backup and in a cluster.
#pragma once
#include <optional>

#include "client/cluster.h"
#include "feed/backup_reader.h"
#include "replay/sql_object.h"

namespace ndb::restore {

inline constexpr const char *kObjectsTable = "mysql.ndb_objects", *kAccountsTable = "mysql.ndb_accounts",
                            *kMarksTable = "mysql.ndb_triggered";

bool is_object_table(const meta::Table& t, std::string_view name);    // it also has the engine's columns
SqlObject name_of_object(const store::RowShape& shape, Bytes image);  // of a row; without its state
// Null: the backup has no such table with the engine's columns.
const meta::Table* object_table_in(const feed::BackupReader& backup, std::string_view name);
// Without dropped objects. The state is empty where the backup's parts hold only some of it.
Result<std::vector<SqlObject>> objects_in(feed::BackupReader& backup, std::string_view table);

// The object of the same name; nothing: there is none.
Result<std::optional<SqlObject>> read_object(client::Cluster& cluster, client::Transaction& x,
                                             const client::Table& table, SqlObject name, client::Lock lock);
Result<bool> has_object_row(client::Transaction& x, const client::Table& table,
                            const SqlObject& name);  // even if dropped
Failure write_object(client::Transaction& x, const client::Table& table, const SqlObject& object);

}  // namespace ndb::restore
