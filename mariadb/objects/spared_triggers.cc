#include "spared_triggers.h"

#include "statement.h"
#include "trigger_files.h"

namespace ndb::mariadb {

std::unique_lock<std::recursive_mutex> await_spared_triggers() {
  static std::recursive_mutex mutex;  // one statement may spare those of several tables
  return std::unique_lock(mutex);
}

void spare_triggers(THD* thd, const TableName& table) {
  if (thd->locked_tables_mode != LTM_NONE) return;  // the table has an .frm file
  const Result<TableTriggers> triggers = read_triggers(thd, table);
  if (!triggers || triggers->empty()) return;
  // The statement has this lock already, but releases it too early.
  MDL_request request;
  MDL_REQUEST_INIT(&request, MDL_key::TABLE, table.database.c_str(), table.table.c_str(), MDL_EXCLUSIVE, MDL_EXPLICIT);
  if (thd->mdl_context.try_acquire_lock(&request) || request.ticket == nullptr) return;
  const auto missing = std::make_shared<std::unique_lock<std::recursive_mutex>>(await_spared_triggers());
  Statement::of(thd).finally([thd, table, triggers, missing, ticket = request.ticket] {
    SCOPE_EXIT([&] { thd->mdl_context.release_lock(ticket); });
    if (const Failure failure = write_triggers(thd, table, {}, *triggers))
      sql_print_error("NDB: table %s has lost its triggers: %s", table.in_cluster().c_str(),
                      failure.sentence().c_str());
  });
}

}  // namespace ndb::mariadb
