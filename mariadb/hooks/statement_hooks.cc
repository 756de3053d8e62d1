#include "statement_hooks.h"

#include "database_statements.h"
#include "discovery.h"
#include "guard.h"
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
thread_local query_id_t final_query = 0;

void wait_for_leases() {
  const Time left = leases_end - os::monotonic_now();
  if (left > 0) my_sleep(static_cast<ulong>(left / kMicrosecond));
}

// CREATE or ALTER, and then DATABASE or SCHEMA, in one of its statements. It may say yes in vain.
bool may_define_database(std::string_view query) {
  constexpr std::size_t kLongest = 65536;
  const std::size_t first = query.find_first_not_of(" \t\r\n");
  if (first == query.npos || query.size() > kLongest) return false;
  if (std::string_view("ca/-#").find(lower(query[first])) == query.npos && query.find(';') == query.npos) return false;
  const std::string text = lowered(std::string(query));
  return text.find("database") != text.npos || text.find("schema") != text.npos;
}

void publish_database(THD* thd) {
  if (thd->lex->sql_command != SQLCOM_CREATE_DB && thd->lex->sql_command != SQLCOM_ALTER_DB) return;
  publish_defined_database(thd);
  wait_for_leases();
}

bool begins_statement(std::string_view command) {
  return command == "Query" || command == "Execute" || command == "Prepare" || command == "Init DB" ||
         command == "Field List";
}

void on_event(THD* thd, unsigned int, const void* data) {
  const auto& event = *static_cast<const mysql_event_general*>(data);
  // A statement of several in one query, or of a stored program, has passed the first test unseen.
  if (event.event_subclass == MYSQL_AUDIT_GENERAL_STATUS && event.general_error_code == 0 &&
      (thd->get_command() == COM_QUERY || thd->spcont != nullptr))
    return publish_database(thd);
  if (event.event_subclass != MYSQL_AUDIT_GENERAL_LOG || thd->spcont != nullptr) return;
  const std::string_view command(event.general_command, event.general_command_length);
  if (command == "Connect" || command == "Change user") return dictionary().renew(thd);
  if (!begins_statement(command)) return;
  if (thd->slave_thread && event.general_query == thd->query()) publish_database(thd);  // a replica logs afterwards
  if (!opt_log && (thd->variables.option_bits & OPTION_LOG_OFF) == 0 && !logger.log_command(thd, COM_CONNECT))
    hear_of_logins();  // SIGHUP has undone it
  dictionary().renew(thd);
  forget_old_definitions(thd);
  if (command == "Execute") {
    const enum_sql_command prepared = thd->lex->sql_command;
    if (prepared == SQLCOM_CREATE_DB || prepared == SQLCOM_ALTER_DB)
      after_statement(thd, [thd] { publish_database(thd); });
  } else if (thd->get_command() == COM_QUERY &&
             may_define_database({event.general_query, event.general_query_length})) {
    std::optional<HeldAnswer>& held = Session::of(thd).held_answer();  // it stays, since it costs next to nothing
    if (!held) held.emplace(thd, publish_database);
  }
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

st_mysql_audit synchroniser = {MYSQL_AUDIT_INTERFACE_VERSION, nullptr, on_event, {MYSQL_AUDIT_GENERAL_CLASSMASK}};

}  // namespace ndb::mariadb
