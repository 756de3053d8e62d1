#include "database_statements.h"

#include "backlog.h"
#include "database_folders.h"
#include "ddl_recovery.h"
#include "definition.h"
#include "errors.h"
#include "meta/names.h"
#include "schema_client.h"
#include "statement.h"

namespace ndb::mariadb {
namespace {

// MariaDB removes the folder and reports success, whatever the engine says.
void fail_drop(THD* thd, const Failure& failure) {
  warn(thd, "the cluster may still have the database: " + failure.sentence());
  const bool can_fail = thd->spcont == nullptr;  // a stored program would go on in spite of a late error
  Statement::of(thd).finally([thd, failure, can_fail] {
    dictionary().restore_folders();
    if (!can_fail || !thd->get_stmt_da()->is_ok()) return;
    thd->get_stmt_da()->reset_diagnostics_area();
    report_change(thd, failure);
  });
}

}  // namespace

meta::Database local_database(THD* thd, const std::string& name) {
  meta::Database database{name};
  Schema_specification_st options;
  if (load_db_opt_by_name(thd, name.c_str(), &options) == 0) {
    set_default_collation(&database, collation_of(options.default_table_charset).value_or(meta::Collation::none));
    if (database.collation == meta::Collation::none)
      database.details.server_collation = view_of(options.default_table_charset->coll_name);
  }
  if (options.schema_comment != nullptr)
    database.details.comment = meta::storable_comment(view_of(*options.schema_comment));
  return database;
}

void publish_defined_database(THD* thd) {
  const LEX& lex = *thd->lex;
  const bool creates = lex.sql_command == SQLCOM_CREATE_DB;
  if ((!creates && lex.sql_command != SQLCOM_ALTER_DB) || thd->is_error() || lex.name.str == nullptr) return;
  const std::string name = decoded_name(folder_name(std::string(view_of(lex.name))));
  if (same_name(name, "performance_schema") || same_name(name, "sys")) return;  // mariadb-upgrade creates them anew
  const bool built_in = name == meta::kDefaultDatabase || name == meta::kInfoDatabase;
  if (creates && (built_in || (lex.create_info.if_not_exists() && is_listed_database(name)))) return;
  const Failure failure = backlog().publish_database(thd, local_database(thd, name));
  if (!failure) return;
  warn(thd, (is_temporary(failure.error) ? "the other servers get this change when the cluster is back: "
                                         : "the other servers do not get all of this change: ") +
                failure.sentence());
}

Failure check_database_can_go(THD* thd, const std::string& name) {
  const bool drops = has_trait(*thd->lex, kMayDropDatabase);
  return drops && is_listed_database(name) ? SchemaClient(thd).reach() : Failure{};
}

void drop_database(handlerton* engine, char* path) {
  if (engine != ndbcluster_hton) return;
  const std::string name = TableName::of_path((std::string(path) + "/table").c_str()).database;
  backlog().forget_database(name);
  if (is_recovering()) return;
  // MariaDB removes the folder after this call, and fails if the thread that shares objects has come first.
  if (current_thd != nullptr) Statement::of(current_thd).finally([spared = std::make_shared<SparedFolder>(name)] {});
  if (const Failure failure = SchemaClient(current_thd).drop_database(name)) fail_drop(current_thd, failure);
}

}  // namespace ndb::mariadb
