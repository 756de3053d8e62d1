#include "parent_gates.h"

#include "dictionary.h"
#include "meta/names.h"
#include "servers/messages.h"

namespace ndb::mariadb {
namespace {

bool await_writers_lock(THD* thd, const TableName& name) {
  MDL_request request;
  MDL_REQUEST_INIT(&request, MDL_key::TABLE, name.database.c_str(), name.table.c_str(), MDL_SHARED_WRITE,
                   MDL_TRANSACTION);
  if (!thd->mdl_context.acquire_lock(&request, static_cast<double>(thd->variables.lock_wait_timeout))) return true;
  if (thd->is_error() && thd->get_stmt_da()->sql_errno() == ER_LOCK_DEADLOCK) thd->mark_transaction_to_rollback(true);
  return false;
}

// ALTER TABLE will wait for a transaction that has used the parent, so it must not wait here. A copy begins beside
// readers, though; until it has, the transaction passes as a writer of the parent.
bool pass_closed_gate(THD* thd, const servers::Resource& gate) {
  const auto catalog = dictionary().catalog();
  const meta::Table* t = catalog ? (*catalog)->table(gate.name) : nullptr;
  const TableName parent = t != nullptr ? TableName::of(*t) : TableName{};
  if (t == nullptr ||
      !thd->mdl_context.is_lock_owner(MDL_key::TABLE, parent.database.c_str(), parent.table.c_str(), MDL_SHARED_READ))
    return await_writers_lock(thd, {gate.database, gate.name});
  if (t->alteration.target || (*catalog)->table(copy_name(*t)) != nullptr) return true;
  return await_writers_lock(thd, parent);
}

}  // namespace

// A single statement has all its metadata locks already, and so has a session under LOCK TABLES.
bool pass_gates_of_parents(THD* thd, const meta::Table& child) {
  if (!thd->in_multi_stmt_transaction_mode() || (thd->variables.option_bits & OPTION_TABLE_LOCK) != 0) return true;
  if (has_trait(*thd->lex, kAltersTable) || thd->lex->sql_command == SQLCOM_LOCK_TABLES) return true;
  for (const meta::ForeignKey& key : child.foreign) {
    const servers::Resource gate = servers::Resource::gate_of(key.parent);
    if (gate.name.size() > NAME_LEN) continue;
    MDL_request request;
    MDL_REQUEST_INIT(&request, MDL_key::TABLE, gate.database.c_str(), gate.name.c_str(), MDL_SHARED_WRITE,
                     MDL_TRANSACTION);
    if (thd->mdl_context.try_acquire_lock(&request)) return false;
    if (request.ticket == nullptr && !pass_closed_gate(thd, gate)) return false;
  }
  return true;
}

}  // namespace ndb::mariadb
