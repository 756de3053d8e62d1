#include "database_statements.h"

#include <sp.h>

#include "backlog.h"
#include "database_folders.h"
#include "definition.h"
#include "errors.h"
#include "guard.h"
#include "local_tables.h"
#include "meta/names.h"
#include "schema_client.h"
#include "statement.h"
#include "discovery.h"
#include "local_objects.h"
#include "name_claims.h"
#include "object_statements.h"
#include "os/files.h"
#include "settings.h"

namespace ndb::mariadb {
namespace {

// A database that the cluster does not take from this server stays a local one. So does one that it can never take, if
// the user accepts local tables.
bool must_be_undone(THD* thd, const std::string& name, Error refusal) {
  if (is_temporary(refusal) || objects::is_lack_of_right(refusal) || thd->slave_thread) return false;
  const bool can_never_be_shared = refusal == Error::not_supported || refusal == Error::bad_definition;
  if (can_never_be_shared && settings::local_tables(thd) != settings::LocalTables::refuse) return false;
  if (!dictionary().catalog()) return false;
  if (thd->lex->sql_command == SQLCOM_ALTER_DB) return is_listed_database(name);
  return thd->get_stmt_da()->is_ok() && thd->get_stmt_da()->affected_rows() != 0;  // it has made the folder
}

void undo_database(THD* thd, const std::string& name) {
  (void)os::remove_file(in_data_directory(folder_name(name) + "/" MY_DB_OPT_FILE));
  my_dbopt_cleanup();
  remove_unlisted_folder(name);
  dictionary().restore_folders();
  if (view_of(thd->db) != name) return;
  Schema_specification_st options;
  load_db_opt_by_name(thd, name.c_str(), &options);
  thd->variables.collation_database = thd->db_charset = options.default_table_charset;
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
  if (same_name(name, "performance_schema") || same_in_mariadb(name, "sys")) return;  // mariadb-upgrade creates them
  const bool built_in = name == meta::kDefaultDatabase || name == meta::kInfoDatabase;
  const bool has_found_it = lex.create_info.if_not_exists() && thd->get_stmt_da()->affected_rows() == 0;
  if (creates ? built_in || has_found_it || !settings::shares_objects(thd) : !counts_as_shared(name)) return;
  const Failure failure = backlog().publish_database(thd, local_database(thd, name));
  if (!failure) return;
  if (must_be_undone(thd, name, failure.error)) {
    undo_database(thd, name);
    thd->get_stmt_da()->reset_diagnostics_area();
    report_change(thd, failure);
    return;
  }
  warn(thd, (is_temporary(failure.error) ? "the other servers get this change when the cluster is back: "
                                         : "the other servers do not get all of this change: ") +
                failure.sentence());
}

static Failure share_database(THD* thd, const std::string& name) {
  if (!is_system_database(name) && check_db_dir_existence(name.c_str()))
    return server_error(ER_BAD_DB_ERROR, name.c_str());
  SchemaClient schema(thd);
  if (Failure failure = schema.reach()) return failure;
  const auto catalog = dictionary().catalog();
  if (!catalog) return catalog.failure();
  if (is_system_database(name)) return unsupported("sharing a system database");
  if (is_shared_database(**catalog, name)) return share_objects_in(thd, {name});
  return share_objects_in(thd, {name}, [&] {
    const OwnDefinitions own(name);
    return schema.publish_database(local_database(thd, name));
  });
}

int share_existing_objects(THD* thd, st_mysql_sys_var*, void* result, st_mysql_value* value) {
  *static_cast<const char**>(result) = nullptr;
  char buffer[STRING_BUFFER_USUAL_SIZE];
  int length = sizeof buffer;
  const char* text = value->val_str(value, buffer, &length);
  const auto share = [&] {
    const std::string name(text, static_cast<std::size_t>(length));
    const auto catalog = dictionary().catalog();
    Failure failure = catalog.failure();
    if (catalog && name == "*") failure = share_objects_in(thd, shared_databases(**catalog));
    if (catalog && name != "*") failure = share_database(thd, lower_case_table_names == 1 ? lowered(name) : name);
    if (failure) report_change(thd, failure);
    return failure ? 1 : 0;
  };
  return text == nullptr ? 0 : guarded(share, 1);
}

Failure drop_database_first(THD* thd, const std::string& name) {
  if (!has_trait(*thd->lex, kMayDropDatabase) || notes_of(thd).before_drop) return {};
  SchemaClient schema(thd);
  if (Failure failure = is_listed_database(name) ? schema.reach() : Failure{}) return failure;
  const auto catalog = dictionary().catalog();
  const bool is_built_in = name == meta::kDefaultDatabase;
  if (!catalog || (!is_built_in && find_database(**catalog, name) == nullptr)) return {};
  std::vector<TableName> contents;
  for (const std::string& file : names_in(name, reg_ext)) contents.push_back({name, file});
  for (const meta::Table* t : tables_in(**catalog, is_built_in ? "" : name)) contents.push_back(TableName::of(*t));
  if (lock_db_routines(thd, database_to_lock(name))) return {Error::cancelled, {}};
  if (Failure failure = claim_contents(thd, contents)) return failure;
  if (is_built_in) return protect_triggers(thd, contents);  // it stays, and loses its tables one by one
  // The new folder of CREATE OR REPLACE is not in the catalog until then.
  Statement::of(thd).after_publication([spared = std::make_shared<SparedFolder>(name)] {});
  if (Failure failure = schema.drop_database(name)) return failure;
  notes_of(thd).before_drop = *catalog;
  thd->reset_kill_query();  // it comes too late
  return {};
}

void drop_database(handlerton*, char* path) {
  backlog().forget_database(TableName::of_path((std::string(path) + "/table").c_str()).database);
}

}  // namespace ndb::mariadb
