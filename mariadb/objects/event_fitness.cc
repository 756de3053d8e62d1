#include "event_fitness.h"

#include <event_data_objects.h>
#include <sp_head.h>
#include <sql_parse.h>

#include "local_objects.h"
#include "os/files.h"
#include "used_tables.h"

namespace ndb::mariadb {
namespace {

// It parses the body as Event_job_data::execute does.
std::vector<TableName> tables_of_event(THD* thd, const Event_timed& event) {
  const std::string body(view_of(event.body));
  const bool is_oracle = (event.sql_mode & MODE_ORACLE) != 0;
  std::string text = "CREATE PROCEDURE e() SQL SECURITY INVOKER " + (is_oracle ? "AS BEGIN " + body + "; END" : body);
  const Sql_mode_instant_set mode(thd, event.sql_mode);
  SCOPE_EXIT([thd] {
    lex_end(thd->lex);
    lex_start(thd);
    thd->set_db(&null_clex_str);
    thd->clear_error();
  });
  Parser_state parser;
  if (thd->set_db(&event.dbname) || parser.init(thd, text.data(), text.size())) return {};
  if (parse_sql(thd, &parser, event.creation_ctx) || thd->lex->sphead == nullptr) return {};
  return tables_in(thd, *thd->lex->sphead);
}

bool is_table_here(const TableName& table) {
  const auto catalog = dictionary().catalog();
  if (catalog && find_table(**catalog, table) != nullptr) return true;
  return os::exists(path_of(table.database, table.table, reg_ext));
}

}  // namespace

Fitness fitness_for(THD* background, const Event_timed& event) {
  Security_context definer;
  const char* host = event.definer_host.str;
  if (!find_account(&definer, event.definer_user.str, host, host, event.dbname.str)) return Fitness::unfit;
  if (((definer.master_access | definer.db_access) & EVENT_ACL) == NO_ACL) return Fitness::unfit;
  if (opt_readonly != 0) return Fitness::doubtful;
  return std::ranges::all_of(tables_of_event(background, event), is_table_here) ? Fitness::fit : Fitness::doubtful;
}

}  // namespace ndb::mariadb
