#include "disk_data.h"

#include <sql_parse.h>
#include <transaction.h>

#include "compat/disk_clauses.h"
#include "errors.h"
#include "foreign_keys.h"
#include "guard.h"
#include "rewriter.h"
#include "schema_client.h"
#include "sql/ddl/disk_statements.h"

struct ha_field_option_struct {
  uint storage;
};

namespace ndb::mariadb {
namespace {

// The implicit commit of mysql_execute_command(). False: the session has an error.
bool commit_before_definition(THD* thd) {
  if (thd->in_sub_stmt != 0) return my_error(ER_COMMIT_NOT_ALLOWED_IN_SF_OR_TRG, MYF(0)), false;
  if (thd->lex->table_or_sp_used()) {  // the SET has opened tables, which a commit would leave without their locks
    if (thd->in_multi_stmt_transaction_mode()) my_error(ER_CANT_DO_THIS_DURING_AN_TRANSACTION, MYF(0));
    return !thd->is_error();
  }
  const bool failed = trans_commit_implicit(thd);
  if (!thd->in_active_multi_stmt_transaction()) thd->release_transactional_locks();
  return !failed;
}

// What MariaDB does before any definition, in its order.
bool begin_definition(THD* thd) {
  if (thd->is_read_only_ctx()) return my_error(ER_OPTION_PREVENTS_STATEMENT, MYF(0), "--read-only"), false;
  if (!commit_before_definition(thd)) return false;
  if (thd->tx_read_only) return my_error(ER_CANT_EXECUTE_IN_READ_ONLY_TRANSACTION, MYF(0)), false;
  return !check_global_access(thd, CREATE_TABLESPACE_ACL);
}

int carry_out_disk_statement(THD* thd, const std::string& text) {
  const auto parsed = sql::parse_disk_statement(text);
  if (!parsed) return my_message(ER_PARSE_ERROR, parsed.failure().text.c_str(), MYF(0)), 1;
  if (!begin_definition(thd)) return 1;
  if (const Failure f = SchemaClient(thd).change_disk_objects(parsed->change, parsed->waits))
    return report_change(thd, f), 1;
  for (const std::string& warning : parsed->warnings)
    push_warning(thd, Sql_condition::WARN_LEVEL_WARN, ER_ILLEGAL_HA_CREATE_OPTION, warning.c_str());
  return 0;
}

}  // namespace

// The rewriter uses M and D where a query has to keep its length.
ha_create_table_option column_options[] = {HA_FOPTION_ENUM("STORAGE", storage, "DEFAULT,MEMORY,DISK,M,D", 0),
                                           HA_FOPTION_END};

meta::Storage storage_of(const Field& field) {
  const uint value = field.option_struct == nullptr ? 0 : field.option_struct->storage;
  return static_cast<meta::Storage>(value > 2 ? value - 2 : value);
}

void take_storage_options(THD* thd, const HA_CREATE_INFO& options, meta::Table* t) {
  if (options.storage_media != HA_SM_DEFAULT) t->on_disk = options.storage_media == HA_SM_DISK;
  if (options.storage_media == HA_SM_MEMORY && !wants_disk(*t)) t->tablespace.clear();
  const auto name = compat::tablespace_in({thd->query(), thd->query_length()}, lexis_of(thd));
  if (!name || meta::is_tablespace_of_innodb(*name)) return;
  String converted;
  uint errors = 0;
  converted.copy(name->data(), name->size(), thd->charset(), system_charset_info, &errors);
  t->tablespace.assign(converted.ptr(), converted.length());
}

void take_storage_of_model(THD* thd, meta::Table* t) {
  const TABLE_LIST* made = thd->lex->query_tables;
  if (thd->lex->sql_command != SQLCOM_CREATE_TABLE || !thd->lex->create_info.like() || made->next_global == nullptr)
    return;
  const auto model = dictionary().find({made->next_global->db.str, made->next_global->table_name.str});
  if (!model) return;
  t->on_disk = (*model)->table.definition().on_disk;
  t->tablespace = (*model)->table.definition().tablespace;
}

void append_storage_clause(const TABLE_SHARE& share, String* statement) {
  const auto known = dictionary().find({share.db.str, share.table_name.str});
  if (!known) return;
  const meta::Table& t = (*known)->table.definition();
  std::string words =
      (t.tablespace.empty() ? "" : " TABLESPACE " + quoted_name(t.tablespace)) + (t.on_disk ? " STORAGE DISK" : "");
  if (!words.empty() && words.find("*/") == words.npos) words = " /*!50100" + words + " */";
  statement->append(words.data(), words.size(), system_charset_info);
}

int run_disk_statement(THD* thd, st_mysql_sys_var*, void* result, st_mysql_value* value) {
  *static_cast<const char**>(result) = nullptr;
  char buffer[STRING_BUFFER_USUAL_SIZE];
  int length = sizeof buffer;
  const char* text = value->val_str(value, buffer, &length);
  if (text == nullptr) return 0;
  return guarded([&] { return carry_out_disk_statement(thd, {text, static_cast<std::size_t>(length)}); }, 1);
}

}  // namespace ndb::mariadb
