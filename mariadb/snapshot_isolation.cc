#include "snapshot_isolation.h"

#include "client/context.h"
#include "commands.h"
#include "errors.h"
#include "innodb_settings.h"

namespace ndb::mariadb::snapshot_isolation {
namespace {

const InnodbSetting setting("innodb_snapshot_isolation");
char follows_default = 1;

// NOLINTBEGIN: MariaDB's macros
MYSQL_SYSVAR_BOOL(snapshot_isolation_like_innodb, follows_default, PLUGIN_VAR_READONLY | PLUGIN_VAR_OPCMDARG,
                  "innodb_snapshot_isolation applies even if it is ON only by default", nullptr, nullptr, TRUE);
MYSQL_THDVAR_BOOL(has_own_snapshot_isolation, PLUGIN_VAR_NOSYSVAR | PLUGIN_VAR_NOCMDOPT, "", nullptr, nullptr, FALSE);
// NOLINTEND

bool ignores_default() { return follows_default == 0 && !setting.is_configured() && setting.is_on(nullptr); }

bool applies(THD* thd) {
  if (!setting.is_on(thd)) return false;
  // A change of definitions may commit its own rows in parts, which would look like the changes of others.
  // CREATE TABLE .. SELECT never reads the rows that it writes.
  if (thd->lex->sql_command != SQLCOM_CREATE_TABLE && stmt_causes_implicit_commit(thd, CF_AUTO_COMMIT_TRANS))
    return false;
  if (!ignores_default()) return true;
  return THDVAR(thd, has_own_snapshot_isolation) != 0 || setting.is_set_for_session(thd->lex->stmt_var_list);
}

}  // namespace

std::vector<st_mysql_sys_var*> variables() {
  return {MYSQL_SYSVAR(snapshot_isolation_like_innodb), MYSQL_SYSVAR(has_own_snapshot_isolation)};
}

void note_assignment(THD* thd) {
  if (thd->lex->sql_command != SQLCOM_SET_OPTION || thd->is_error()) return;
  if (setting.is_set_for_session(thd->lex->var_list)) THDVAR(thd, has_own_snapshot_isolation) = 1;
}

// At SERIALIZABLE every read locks, so InnoDB takes a snapshot for this purpose alone.
Failure begin_statement(THD* thd, handler::Transaction& x) {
  const bool is_on = applies(thd);
  x.read_view().detect_conflicts(is_on);
  if (!is_on || x.active() || x.read_view().has_moment()) return {};
  if (x.options().isolation != client::Isolation::serializable) return {};
  return x.read_view().fix_moment().failure();
}

int report_conflict(THD* thd, const Failure& conflict) {
  thd->mark_transaction_to_rollback(true);
  if (!thd->is_error()) my_error(ER_CHECKREAD, MYF(0), conflict.text.c_str());
  return kReported;
}

}  // namespace ndb::mariadb::snapshot_isolation
