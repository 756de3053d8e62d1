// MariaDB removes the triggers of a table without an .frm file even if the engine has refused to drop that table.
#pragma once
#include "server.h"

#include <mutex>

#include "dictionary.h"

namespace ndb::mariadb {

// Writes the table's triggers again when the statement ends. No other session can open the table until then.
void spare_triggers(THD* thd, const TableName& table);
// While the result exists, no spared trigger is missing from its file.
std::unique_lock<std::recursive_mutex> await_spared_triggers();

}  // namespace ndb::mariadb
