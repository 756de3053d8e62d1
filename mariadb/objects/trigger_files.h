// The triggers of one table, in MariaDB's files: TABLE.TRG has their definitions, and each TRIGGER.TRN names its table.
#pragma once
#include "server.h"

#include "dictionary.h"
#include "system_table.h"

namespace ndb::mariadb {

// Its parts are named as in TABLE.TRG. The definition is in three: "head", the table's name as "written", and "tail".
// It also has its "table", and its "place" among those for the same event.
using TriggerParts = SystemRow;
using TableTriggers = std::map<std::string, TriggerParts>;  // by name

Result<TableTriggers> read_triggers(THD* thd, const TableName& table);
// MariaDB then opens the table anew. The names of `dropped` become free.
Failure write_triggers(THD* thd, const TableName& table, const TableTriggers& dropped, const TableTriggers& now);
std::optional<std::string> table_of_trigger(const std::string& database, const std::string& trigger);
// After a KILL, MariaDB drops a table's TABLE.TRG but not its TRIGGER.TRN files, which would keep those names taken.
void remove_orphaned_trigger_names(const TableName& table);
void move_trigger(TriggerParts* trigger, const std::string& table);

}  // namespace ndb::mariadb
