#include "online_clauses.h"

#include "table_copy.h"

namespace ndb::mariadb {
namespace {

bool may_override_clauses(const THD* thd, const Alter_inplace_info& info, const Alteration& alteration) {
  if (info.alter_info->algorithm(thd) > Alter_info::ALTER_TABLE_ALGORITHM_INPLACE) return false;  // NOCOPY, INSTANT
  if (info.ignore || (info.handler_flags & (ALTER_STORED_GCOL_EXPR | ALTER_ADD_PERIOD)) != 0) return false;
  if (alteration.computes_column() || !alteration.target().fulltext.empty()) return false;
  return TableCopy::is_possible();
}

// MariaDB tests the clauses after the engine's answer, in a copy that it makes for each execution of the statement.
void override_clauses(THD* thd, Alter_info& statement, const std::string& reason) {
  statement.set_requested_algorithm(Alter_info::ALTER_TABLE_ALGORITHM_COPY);
  if (statement.requested_lock == Alter_info::ALTER_TABLE_LOCK_NONE)
    statement.requested_lock = Alter_info::ALTER_TABLE_LOCK_SHARED;
  const Abort_on_warning_instant_set goes_on(thd, false);
  push_warning(thd, Sql_condition::WARN_LEVEL_WARN, ER_ALTER_OPERATION_NOT_SUPPORTED_REASON,
               ("NDB copies the table while writers wait: " + reason).c_str());
}

}  // namespace

bool reorganises(const Alter_inplace_info& info) {
  return info.alter_info->flags == ALTER_RECREATE && info.alter_info->partition_flags == 0;
}

void warn_of_untested_columns(const TABLE& table) {
  const auto is_untested = [](const Field* field) {
    return !field->stored_in_db() && field->invisible < INVISIBLE_SYSTEM;
  };
  if (std::ranges::any_of(std::span(table.field, table.s->fields), is_untested))
    warn_as_unportable(table.in_use, "the statement would keep a row whose virtual column is invalid");
}

bool insists_on_online(const THD* thd, const Alter_info& statement) {
  return statement.requested_lock == Alter_info::ALTER_TABLE_LOCK_NONE ||
         statement.algorithm(thd) == Alter_info::ALTER_TABLE_ALGORITHM_INPLACE;
}

enum_alter_inplace_result ask_for_copy(THD* thd, Alter_inplace_info& info, const Alteration& alteration,
                                       const std::string& reason) {
  Alter_info& statement = *info.alter_info;
  info.unsupported_reason = thd->strdup(reason.c_str());
  if (insists_on_online(thd, statement) && may_override_clauses(thd, info, alteration))
    override_clauses(thd, statement, reason);
  if (statement.requested_lock != Alter_info::ALTER_TABLE_LOCK_NONE ||
      statement.algorithm(thd) != Alter_info::ALTER_TABLE_ALGORITHM_DEFAULT)
    return HA_ALTER_INPLACE_NOT_SUPPORTED;
  info.report_unsupported_error("LOCK=NONE", "LOCK=SHARED");  // the server's own error may lack the reason
  return HA_ALTER_ERROR;
}

}  // namespace ndb::mariadb
