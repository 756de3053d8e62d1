#include "server.h"

#include "stage_hook.h"

#include "commands.h"
#include "errors.h"
#include "event_runner.h"
#include "guard.h"
#include "hiding_tables.h"
#include "local_tables.h"
#include "mixed_commit.h"
#include "name_claims.h"
#include "object_statements.h"
#include "statement.h"

namespace ndb::mariadb {
namespace {

decltype(PSI::start_stage) own_start_stage = nullptr;

bool is_running_statement(const THD& thd) {
  if (thd.last_sql_command != thd.lex->sql_command || thd.m_parser_state != nullptr) return false;
  return !thd.stmt_arena->is_stmt_prepare() && has_statement(thd);
}

// CREATE VIEW takes its view off the list of tables while it checks privileges.
bool is_about_to_lock(const THD& thd) {
  const LEX& lex = *thd.lex;
  if (kind_of(lex).claims_with == NO_ACL || !is_running_statement(thd)) return false;
  return (thd.proc_info == stage_opening_tables.m_name) == (lex.sql_command == SQLCOM_CREATE_VIEW);
}

// The hook has no result. But MariaDB locks no name for a session that runs a backup, and keeps the first error.
void keep_from_locking(THD* thd) {
  Statement::of(thd).finally([thd, stage = thd->current_backup_stage] {
    thd->current_backup_stage = stage;
    thd->get_stmt_da()->set_warning_info_read_only(false);
  });
  thd->current_backup_stage = BACKUP_START;
  thd->get_stmt_da()->set_warning_info_read_only(true);
}

Failure admit_and_claim(THD* thd) {
  if (Failure failure = check_names_hide_nothing(thd)) return failure;
  if (Failure failure = check_makes_no_local_table(thd)) return failure;
  return claim_names(thd);
}

void claim_or_refuse(THD* thd) {
  if (std::exchange(notes_of(thd).has_claimed_names, true)) return;
  const Failure failure = guarded([thd] { return admit_and_claim(thd); }, Failure{Error::internal, {}});
  if (!failure) return;
  report_change(thd, failure);
  keep_from_locking(thd);
  if (thd->locked_tables_mode != LTM_NONE) veto_statement(thd, failure);  // it has its locks
}

void on_stage(THD* thd) {
  if (thd->proc_info == stage_after_opening_tables.m_name) return guarded([thd] { refuse_hiding_tables(thd); });
  if (thd->proc_info == stage_query_end.m_name) return guarded([thd] { refuse_unprepared_mix(thd); });
  const bool checks_permissions = thd->proc_info == stage_checking_permissions.m_name;
  if (!checks_permissions && thd->proc_info != stage_opening_tables.m_name) return;
  if (is_about_to_lock(*thd)) contain([thd] { claim_or_refuse(thd); });
  if (!checks_permissions) {
    contain([thd] {
      admit_event_run(thd);
      if (kind_of(*thd->lex).families != 0 && is_running_statement(*thd)) prepare_program_or_account(thd);
    });
  }
  // MariaDB skips the stage while the session shows that very string, as it would in the first statement of a CALL.
  if (checks_permissions) thd->proc_info = "checking permissions";
}

PSI_stage_progress* start_stage(PSI_stage_key key, const char* file, int line) {
  if (THD* thd = current_thd) on_stage(thd);
  return own_start_stage(key, file, line);
}

}  // namespace

void hear_of_stages(bool on) {
  if (on) {
    own_start_stage = PSI_server->start_stage;
    PSI_server->start_stage = start_stage;
  } else if (own_start_stage != nullptr) {
    PSI_server->start_stage = own_start_stage;
  }
}

}  // namespace ndb::mariadb
