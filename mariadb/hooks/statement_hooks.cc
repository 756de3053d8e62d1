#include "statement_hooks.h"

#include <sql_parse.h>

#include "admission.h"
#include "discovery.h"
#include "durability.h"
#include "excuses.h"
#include "guard.h"
#include "hiding_tables.h"
#include "local_tables.h"
#include "log_settings.h"
#include "logins.h"
#include "mixed_commit.h"
#include "object_statements.h"
#include "object_thread.h"
#include "session.h"
#include "uninstall.h"

namespace ndb::mariadb {
namespace {

bool begins_statement(std::string_view command) {
  return command == "Query" || command == "Execute" || command == "Prepare" || command == "Init DB";
}

void begin_statement(THD* thd, std::string_view command) {
  durability::follow(thd);
  forget_old_definitions(thd);
  if (command == "Execute") {
    admit_parsed(thd);
    if (may_define(*thd->lex)) Statement::of(thd).end_promptly();
  } else if (command == "Query" && thd->get_command() == COM_QUERY && !thd->slave_thread) {
    hold_answers(thd);
    admit_query(thd);
  } else {
    note_statement_begins(thd);
  }
}

// The further statements of a query are not announced. EXECUTE reports its inner statement before it has answered.
void on_status(THD* thd) {
  Session& session = Session::of(thd);
  session.statement().answer();
  session.locks().end_statement(*thd);
  if (thd->spcont != nullptr || thd->get_command() != COM_QUERY || !thd->stmt_arena->is_conventional()) return;
  if ((thd->server_status & SERVER_MORE_RESULTS_EXISTS) == 0) return;
  session.log_position().continue_query();
  note_statement_begins(thd);
}

void on_table_lock(THD* thd, const mysql_event_table& event) {
  if (!has_statement(*thd)) return;
  refuse_hiding_handler(thd, event);
  if (view_of(event.database) != "mysql") {
    admit_use(thd);
  } else if (event.read_only == 0) {
    refuse_to_uninstall(thd);
    note_write_to_system_table(thd, view_of(event.table));
    warn_of_direct_write(thd, view_of(event.table));
  }
}

void on_general_event(THD* thd, const mysql_event_general& event) {
  if (event.event_subclass == MYSQL_AUDIT_GENERAL_ERROR)
    return consider_excuse(thd, static_cast<uint>(event.general_error_code));
  if (event.event_subclass == MYSQL_AUDIT_GENERAL_STATUS) return on_status(thd);
  if (event.event_subclass != MYSQL_AUDIT_GENERAL_LOG) return;
  if (logs_cluster() && has_statement(*thd))
    Session::of(thd).log_position().begin_query({event.general_query, event.general_query_length});
  if (thd->spcont != nullptr) {
    admit_event_run(thd);
    return admit_parsed(thd);
  }
  const std::string_view command(event.general_command, event.general_command_length);
  if (!begins_statement(command)) return;
  const bool has_run = thd->slave_thread && event.general_query == thd->query();  // a replica logs afterwards
  if (has_run) Statement::of(thd).answer();
  begin_statement(thd, command);
}

void on_event(THD* thd, unsigned int kind, const void* data) {
  if (thd == nullptr) return;
  if (kind == MYSQL_AUDIT_CONNECTION_CLASS) {  // COM_CHANGE_USER need not pass the default authentication plugin
    const auto& event = *static_cast<const mysql_event_connection*>(data);
    if (event.event_subclass == MYSQL_AUDIT_CONNECTION_CHANGE_USER) begin_login(thd);
    if (event.event_subclass != MYSQL_AUDIT_CONNECTION_DISCONNECT) silence_session(thd);
    return;
  }
  silence_session(thd);
  if (kind == MYSQL_AUDIT_GENERAL_CLASS) return on_general_event(thd, *static_cast<const mysql_event_general*>(data));
  const auto& event = *static_cast<const mysql_event_table*>(data);
  if (event.event_subclass == MYSQL_AUDIT_TABLE_DROP)
    substitute_engine(thd, event.database.str);  // of CREATE OR REPLACE
  if (event.event_subclass == MYSQL_AUDIT_TABLE_LOCK) on_table_lock(thd, event);
}

}  // namespace

// It stays, since it costs next to nothing.
void hold_answers(THD* thd) {
  const auto before_answer = [](THD* session) {
    if (!finish_login(session)) Statement::of(session).end();
  };
  const auto admits_result = [](THD* session) { return !has_statement(*session) || admit_result(session); };
  if (thd->protocol == &thd->protocol_text) Session::of(thd).held_answer().emplace(thd, before_answer, admits_result);
}

st_mysql_audit synchroniser = {
    MYSQL_AUDIT_INTERFACE_VERSION,
    nullptr,
    on_event,
    {MYSQL_AUDIT_GENERAL_CLASSMASK | MYSQL_AUDIT_TABLE_CLASSMASK | MYSQL_AUDIT_CONNECTION_CLASSMASK}};

}  // namespace ndb::mariadb
