#include "statement_hooks.h"

#include <sql_parse.h>

#include "admission.h"
#include "database_statements.h"
#include "discovery.h"
#include "durability.h"
#include "excuses.h"
#include "guard.h"
#include "local_tables.h"
#include "log_settings.h"
#include "logins.h"
#include "mysql_collations.h"
#include "named_locks.h"
#include "object_statements.h"
#include "object_thread.h"
#include "os/files.h"
#include "read_lock.h"
#include "session.h"
#include "statement_change.h"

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

thread_local query_id_t final_query = 0, finished_query = 0;
thread_local const THD* awaits_early_end = nullptr;

bool may_define(const LEX& lex) {
  return (sql_command_flags[lex.sql_command] & CF_AUTO_COMMIT_TRANS) != 0 || may_change_objects(lex);
}

bool has_statement(const THD& thd) {
  const enum_server_command command = thd.get_command();
  return command == COM_QUERY || command == COM_STMT_EXECUTE || command == COM_STMT_BULK_EXECUTE ||
         thd.spcont != nullptr || thd.slave_thread || thd.bootstrap;
}

// Several hooks can reach the end of the same statement. The first one comes before the client's answer.
void share_definitions(THD* thd) {
  if (!has_statement(*thd) || !may_define(*thd->lex) || std::exchange(finished_query, thd->query_id) == thd->query_id)
    return;
  if (!thd->bootstrap) publish_defined_database(thd);
  warn_of_new_local_table(thd);
  note_replaced_collation(thd);
  share_changed_objects(thd);
  await_reset_log(thd);
}

bool begins_statement(std::string_view command) {
  return command == "Query" || command == "Execute" || command == "Prepare" || command == "Init DB" ||
         command == "Field List";
}

void end_before_answer(THD* thd) {
  admit_end(thd);
  finish_statement(thd);
}

// MariaDB decides to go on with a query's next statement before it answers, so a held answer would fail too late.
void end_early(THD* thd) {
  awaits_early_end = thd;
  after_statement(thd, [thd] {
    awaits_early_end = nullptr;
    end_before_answer(thd);
  });
}

void begin_statement(THD* thd, std::string_view command) {
  if (!opt_log && (thd->variables.option_bits & OPTION_LOG_OFF) == 0 && !logger.log_command(thd, COM_CONNECT))
    hear_of_logins();  // SIGHUP has undone it
  dictionary().renew(thd);
  durability::follow(thd);
  forget_old_definitions(thd);
  object_thread().catch_up(thd);
  if (command == "Execute") {
    admit_parsed(thd);
    if (may_define(*thd->lex)) after_statement(thd, [thd] { finish_statement(thd); });
  } else if (command == "Query" && thd->get_command() == COM_QUERY && !thd->slave_thread) {
    hold_answers(thd);
    admit_query(thd);
    catch_up_with_replica(thd);
    if (std::memchr(thd->query(), ';', thd->query_length()) != nullptr) end_early(thd);
  } else {
    note_statement_begins();
  }
}

// The further statements of a query are not announced. EXECUTE reports its inner statement before it has answered.
void on_status(THD* thd) {
  uphold_refusal(thd);
  finish_statement(thd);
  if (Session* session = Session::existing(thd)) session->locks().end_statement(*thd);
  if (thd->spcont != nullptr || thd->get_command() != COM_QUERY || !thd->stmt_arena->is_conventional()) return;
  if (awaits_early_end == thd) thd->free_items();  // the query cache has answered, and frees none
  if ((thd->server_status & SERVER_MORE_RESULTS_EXISTS) == 0 || thd->is_error() || thd->killed != NOT_KILLED) return;
  note_statement_begins();
  end_early(thd);
}

void on_table_lock(THD* thd, const mysql_event_table& event) {
  warn_if_it_hides(thd, view_of(event.database), view_of(event.table));
  if (!has_statement(*thd)) return;
  if (view_of(event.database) != "mysql") {
    admit_use(thd);
  } else if (event.read_only == 0) {
    prepare_object_change(thd, view_of(event.table));
  }
}

void on_general_event(THD* thd, const mysql_event_general& event) {
  if (event.event_subclass == MYSQL_AUDIT_GENERAL_ERROR)
    return consider_excuse(thd, static_cast<uint>(event.general_error_code));
  if (event.event_subclass == MYSQL_AUDIT_GENERAL_STATUS) return on_status(thd);
  if (event.event_subclass != MYSQL_AUDIT_GENERAL_LOG) return;
  if (thd->spcont != nullptr) {
    if (thd->system_thread == SYSTEM_THREAD_EVENT_WORKER) admit_event_run(thd);
    return admit_parsed(thd);
  }
  const std::string_view command(event.general_command, event.general_command_length);
  if (command == "Change user") return begin_login(thd);
  if (command == "Connect") return dictionary().renew(thd);
  if (!begins_statement(command)) return;
  if (thd->slave_thread && event.general_query == thd->query()) finish_statement(thd);  // a replica logs afterwards
  begin_statement(thd, command);
}

void on_event(THD* thd, unsigned int kind, const void* data) {
  if (thd == nullptr) return;
  silence_session(thd);
  if (kind == MYSQL_AUDIT_GENERAL_CLASS) return on_general_event(thd, *static_cast<const mysql_event_general*>(data));
  const auto& event = *static_cast<const mysql_event_table*>(data);
  if (event.event_subclass == MYSQL_AUDIT_TABLE_DROP)
    substitute_engine(thd, event.database.str);  // of CREATE OR REPLACE
  if (event.event_subclass == MYSQL_AUDIT_TABLE_LOCK) on_table_lock(thd, event);
}

}  // namespace

// MariaDB announces a login only if the general log has a destination, whether or not the log is on.
void hear_of_logins() {
  logger.lock_exclusive();
  if (!opt_log) logger.init_general_log(LOG_FILE);
  logger.unlock();
}

void after_statement(THD* thd, std::function<void()> work) { new (thd->mem_root) Epilogue(thd, std::move(work)); }

// It stays, since it costs next to nothing.
void hold_answers(THD* thd) {
  const auto before_answer = [](THD* session) {
    if (!finish_login(session)) end_before_answer(session);
  };
  const auto admits_result = [](THD* session) { return !has_statement(*session) || admit_result(session); };
  if (thd->protocol == &thd->protocol_text) Session::of(thd).held_answer().emplace(thd, before_answer, admits_result);
}

void finish_statement(THD* thd) {
  release_ended_names(thd);
  follow_read_lock(thd);
  SCOPE_EXIT([thd] { contain([thd] { end_change(thd); }); });
  share_definitions(thd);
}

void note_tables_are_final(const THD* thd) { final_query = thd->query_id; }
bool are_tables_final(const THD* thd) { return final_query != 0 && final_query == thd->query_id; }

st_mysql_audit synchroniser = {
    MYSQL_AUDIT_INTERFACE_VERSION, nullptr, on_event, {MYSQL_AUDIT_GENERAL_CLASSMASK | MYSQL_AUDIT_TABLE_CLASSMASK}};

}  // namespace ndb::mariadb
