#include "own_writers.h"

#include "dictionary.h"
#include "table_copy.h"

namespace ndb::mariadb {
namespace {

// It is the lock that the statement has already, if it has one. Null: the session has an error.
MDL_ticket* lock_against_writers(THD* thd, const TableName& name) {
  MDL_request request;
  MDL_REQUEST_INIT(&request, MDL_key::TABLE, name.database.c_str(), name.table.c_str(), MDL_SHARED_NO_WRITE,
                   MDL_TRANSACTION);
  const auto timeout = static_cast<double>(thd->variables.lock_wait_timeout);
  return thd->mdl_context.acquire_lock(&request, timeout) ? nullptr : request.ticket;
}

void admit_writers_of_parent(THD* thd, const TableName& name) {
  if (!thd->mdl_context.is_lock_owner(MDL_key::TABLE, name.database.c_str(), name.table.c_str(), MDL_SHARED_NO_WRITE))
    return;
  if (MDL_ticket* ticket = lock_against_writers(thd, name)) ticket->downgrade_lock(MDL_SHARED);
}

}  // namespace

void OwnWriters::admit(const Parents& parents) {
  table_.mdl_ticket->downgrade_lock(MDL_SHARED_UPGRADABLE);
  admit_writers_of_parent(table_.in_use, {table_.s->db.str, table_.s->table_name.str});  // it may be its own
  for (const meta::Table* parent : parents) admit_writers_of_parent(table_.in_use, TableName::of(*parent));
}

Failure OwnWriters::stop(const Parents& parents) {
  for (const meta::Table* parent : parents) {
    if (lock_against_writers(table_.in_use, TableName::of(*parent)) == nullptr) return {Error::row_locked, {}};
  }
  return await_readers(table_);
}

}  // namespace ndb::mariadb
