#include "statement_hooks.h"

#include "database_statements.h"
#include "discovery.h"
#include "excuses.h"
#include "guard.h"
#include "local_tables.h"
#include "mysql_collations.h"
#include "named_locks.h"
#include "object_statements.h"
#include "object_thread.h"
#include "os/files.h"
#include "session.h"

namespace ndb::mariadb {
namespace {

// MariaDB destroys a statement's items between its execution and its answer.
class Epilogue final : public Item_null {
 public:
  Epilogue(THD* thd, std::function<void()> work) : Item_null(thd), work_(std::move(work)) {}
  void cleanup() override {
    if (work_) contain(std::exchange(work_, {}));
  }

 private:
  std::function<void()> work_;
};

thread_local Time leases_end = 0;
thread_local query_id_t final_query = 0, finished_query = 0;

void wait_for_leases() {
  const Time left = leases_end - os::monotonic_now();
  if (left > 0) my_sleep(static_cast<ulong>(left / kMicrosecond));
}

bool may_define(const LEX& lex) {
  return (sql_command_flags[lex.sql_command] & CF_AUTO_COMMIT_TRANS) != 0 || may_change_objects(lex);
}

// Several hooks can reach the end of the same statement. The first one comes before the client's answer.
void finish_statement(THD* thd) {
  release_ended_names(thd);
  const enum_server_command command = thd->get_command();
  const bool has_statement =
      command == COM_QUERY || command == COM_STMT_EXECUTE || thd->spcont != nullptr || thd->slave_thread;
  if (!has_statement || !may_define(*thd->lex) || std::exchange(finished_query, thd->query_id) == thd->query_id) return;
  publish_defined_database(thd);
  warn_of_new_local_table(thd);
  note_replaced_collation(thd);
  if (share_changed_objects(thd)) leases_end = dictionary().end_of_leases();
  wait_for_leases();
}

bool begins_statement(std::string_view command) {
  return command == "Query" || command == "Execute" || command == "Prepare" || command == "Init DB" ||
         command == "Field List";
}

void begin_statement(THD* thd, std::string_view command) {
  if (!opt_log && (thd->variables.option_bits & OPTION_LOG_OFF) == 0 && !logger.log_command(thd, COM_CONNECT))
    hear_of_logins();  // SIGHUP has undone it
  dictionary().renew(thd);
  forget_old_definitions(thd);
  object_thread().catch_up();
  note_statement_begins();
  if (command == "Execute") {
    if (may_define(*thd->lex)) after_statement(thd, [thd] { finish_statement(thd); });
  } else if (thd->get_command() == COM_QUERY && thd->protocol == &thd->protocol_text) {
    Session::of(thd).held_answer().emplace(thd, finish_statement);  // it stays, since it costs next to nothing
  }
}

void on_general_event(THD* thd, const mysql_event_general& event) {
  if (event.event_subclass == MYSQL_AUDIT_GENERAL_ERROR)
    return consider_excuse(thd, static_cast<uint>(event.general_error_code));
  if (event.event_subclass == MYSQL_AUDIT_GENERAL_STATUS) return finish_statement(thd);
  if (event.event_subclass != MYSQL_AUDIT_GENERAL_LOG || thd->spcont != nullptr) return;
  const std::string_view command(event.general_command, event.general_command_length);
  if (command == "Connect" || command == "Change user") return dictionary().renew(thd);
  if (!begins_statement(command)) return;
  if (thd->slave_thread && event.general_query == thd->query()) finish_statement(thd);  // a replica logs afterwards
  begin_statement(thd, command);
}

void on_event(THD* thd, unsigned int kind, const void* data) {
  if (thd == nullptr) return;
  if (kind == MYSQL_AUDIT_GENERAL_CLASS) return on_general_event(thd, *static_cast<const mysql_event_general*>(data));
  const auto& event = *static_cast<const mysql_event_table*>(data);
  if (event.event_subclass == MYSQL_AUDIT_TABLE_DROP)
    substitute_engine(thd, event.database.str);  // of CREATE OR REPLACE
  if (event.event_subclass == MYSQL_AUDIT_TABLE_LOCK)
    warn_if_it_hides(thd, view_of(event.database), view_of(event.table));
}

}  // namespace

// MariaDB announces a login only if the general log has a destination, whether or not the log is on.
void hear_of_logins() {
  logger.lock_exclusive();
  if (!opt_log) logger.init_general_log(LOG_FILE);
  logger.unlock();
}

void after_statement(THD* thd, std::function<void()> work) { new (thd->mem_root) Epilogue(thd, std::move(work)); }

void outlast_leases(THD* thd) {
  leases_end = dictionary().end_of_leases();
  if (thd->lex->sql_command != SQLCOM_CREATE_DB && thd->lex->sql_command != SQLCOM_ALTER_DB)
    after_statement(thd, wait_for_leases);
}

void note_tables_are_final(const THD* thd) { final_query = thd->query_id; }
bool are_tables_final(const THD* thd) { return final_query != 0 && final_query == thd->query_id; }

st_mysql_audit synchroniser = {
    MYSQL_AUDIT_INTERFACE_VERSION, nullptr, on_event, {MYSQL_AUDIT_GENERAL_CLASSMASK | MYSQL_AUDIT_TABLE_CLASSMASK}};

}  // namespace ndb::mariadb
