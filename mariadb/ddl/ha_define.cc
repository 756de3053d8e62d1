// CREATE, DROP, RENAME, TRUNCATE and OPTIMIZE TABLE.
#include "client/inspection.h"
#include "connections.h"
#include "ddl_recovery.h"
#include "definition.h"
#include "departures.h"
#include "descending_key.h"
#include "discovery.h"
#include "disk_data.h"
#include "errors.h"
#include "foreign_key_changes.h"
#include "foreign_keys.h"
#include "ha_ndb.h"
#include "innodb_options.h"
#include "innodb_promises.h"
#include "local_tables.h"
#include "meta/declared.h"
#include "meta/names.h"
#include "object_statements.h"
#include "os/files.h"
#include "persistent_statistics.h"
#include "rename_pairs.h"
#include "renames.h"
#include "meta/server_image.h"
#include "schema_client.h"
#include "sequence.h"
#include "server_image.h"
#include "statement.h"
#include "stop_points.h"
#include "table_copy.h"
#include "table_rewrite.h"
#include "temporary_table.h"
#include "trigger_files.h"

namespace ndb::mariadb {
namespace {

bool checks_foreign_keys(const THD* thd) { return (thd->variables.option_bits & OPTION_NO_FOREIGN_KEY_CHECKS) == 0; }

// MariaDB tells a sequence from a table by its .frm file, and leaves the decision to the engine if there is none.
int refuse_as_no_sequence(THD* thd, const TableName& name) {
  if (thd->lex->if_exists()) return ENOENT;
  my_error(ER_NOT_SEQUENCE2, MYF(0), fmt::format("{}.{}", name.database, name.table).c_str());
  return kReported;
}

void warn_of_differences(THD* thd, const TABLE_SHARE& share, const meta::Table& t) {
  if (asks_for_myisam_or_aria(thd)) return warn_of_changed_meaning(thd, share, t);
  warn_of_missing_key(thd, share);
  warn_of_invalid_options(thd, share);
}

void keep_or_take_back(THD* thd, const meta::Table& t) {
  if (thd->is_error()) return;  // MariaDB has dropped it, or the cluster will
  Failure failure = stop_point(thd, "create.filled");
  if (!failure) failure = SchemaClient(thd).keep(t.name);
  if (!failure) return;
  (void)SchemaClient(thd).drop(t, true);  // only sooner than the cluster would
  thd->get_stmt_da()->reset_diagnostics_area();
  report_change(thd, failure);
}

// A sequence and the table of a SELECT get their rows afterwards. Until then others wait, and the table is only held.
Failure create_new_table(THD* thd, const TABLE& form, const meta::Table& t) {
  SchemaClient schema(thd);
  SELECT_LEX& rows = *thd->lex->first_select_lex();
  const bool is_selected = thd->lex->sql_command == SQLCOM_CREATE_TABLE && (!rows.item_list.is_empty() || rows.tvc);
  if (form.s->sequence == nullptr && !is_selected) return schema.create(t);
  if (Failure f = lock_for_change(thd, {servers::Resource::of(t, servers::Mode::exclusive)})) return f;
  if (!schema.can_hold()) return schema.create(t);
  if (Failure f = schema.create_held(t)) return f;
  Statement::of(thd).finally([thd, t] { keep_or_take_back(thd, t); });
  return {};
}

}  // namespace

int ha_ndb::create(const char* path, TABLE* form, HA_CREATE_INFO* info) {
  THD* thd = ha_thd();
  if (is_temporary_table(form->s)) return report(thd, check_temporary_table(*form->s));  // others have a local handler
  const TABLE_LIST* source = thd->lex->query_tables;
  const bool alters = thd->lex->sql_command != SQLCOM_CREATE_TABLE && thd->lex->sql_command != SQLCOM_CREATE_SEQUENCE &&
                      source != nullptr && source->table != nullptr;
  if (alters && is_ours(source->table->s->db_type())) {
    if (source->table->s->sequence != nullptr || form->s->sequence != nullptr)
      return report(thd, sequence_cannot_be_altered());
    const Failure failure = static_cast<ha_ndb*>(source->table->file)->create_second_table(path, *form, *info);
    return failure ? report_change(thd, failure) : 0;
  }
  if (!alters && (info->data_file_name != nullptr || info->index_file_name != nullptr))
    return report(thd, unsupported("DATA DIRECTORY and INDEX DIRECTORY"));
  if (const Failure f = check_is_no_copy(TableName::of_path(path))) return report(thd, f);
  auto t = definition_of(thd, *form, TableName::of_path(path), form->part_info);
  Failure failure = t.failure();
  if (!failure && info->alter_info != nullptr) failure = add_foreign_keys(thd, *info->alter_info, &*t);
  if (!failure) failure = check_keys_on_generated_columns(*form, *t);
  if (!failure) failure = check_encryption(thd, *form->s);
  if (!failure) failure = check_types_of_waiting_children(thd, *t);
  if (failure) return report(thd, failure);
  warn_of_differences(thd, *form->s, *t);
  for (meta::OrderedIndex& index : t->ordered) follow_descending_key(thd, *t, &index);
  add_supporting_indexes(&*t);
  take_storage_of_model(thd, &*t);
  take_storage_options(thd, *info, &*t);
  if (form->found_next_number_field != nullptr && info->auto_increment_value > 1)
    t->first_number = info->auto_increment_value;
  auto image = stored_image(within_first_numbers(*t), *form, nullptr);
  if (!image) return report(thd, image.failure());
  t->server_image = std::move(*image);
  failure = prepare_to_fill(*form, *t);
  if (!failure && alters) failure = bring_triggers(thd, TableName::of_path(source->table->s->normalized_path.str));
  if (!failure) failure = alters ? begin_arrival(*source->table, *t) : create_new_table(thd, *form, *t);
  return failure ? report_change(thd, failure) : 0;
}

static int try_to_drop_table(const char* path) {
  THD* thd = current_thd;
  substitute_engine(thd);
  const TableCopy* copy = TableCopy::of(thd);
  if (notes_of(thd).are_tables_final || (copy != nullptr && copy->stays_in_cluster())) return 0;
  if (const auto& before = notes_of(thd).before_drop) return find_table(*before, TableName::of_path(path)) ? 0 : ENOENT;
  const auto known = dictionary().find(TableName::of_path(path));
  const auto catalog = dictionary().catalog();
  if (!known || !catalog) return ENOENT;
  const meta::Table& t = (*known)->table.definition();
  if (thd->lex->sql_command == SQLCOM_DROP_SEQUENCE && !schema::is_sequence(t))
    return refuse_as_no_sequence(thd, TableName::of(t));
  const auto goes_too = [&](const std::string& name) {
    const meta::Table* child = (*catalog)->table(name);
    return child == nullptr || child->database == t.database;
  };
  const bool with_database = thd->lex->sql_command == SQLCOM_DROP_DB && std::ranges::all_of(t.children, goes_too);
  const Failure failure =
      SchemaClient(thd).drop(t, !t.children.empty() && (with_database || !checks_foreign_keys(thd)));
  if (os::exists(std::string(path) + TRG_EXT))
    Statement::of(thd).finally([name = TableName::of_path(path)] { remove_orphaned_trigger_names(name); });
  if (failure.error == Error::no_such_table) return ENOENT;
  if (failure && copy != nullptr) fail_departure(thd, path, failure);
  if (failure.error == Error::row_referenced) return HA_ERR_ROW_IS_REFERENCED;
  return failure ? report_change(thd, failure) : 0;
}

// After a failure, MariaDB tries the engine's other name, and keeps the first error.
int drop_table(const char* path) {
  if (is_recovering()) {
    undo_departure(path);
    recover_table(TableName::of_path(path), {});
    return ENOENT;
  }
  if (notes_of(current_thd).refused_drop == path) return ENOENT;
  const int status = try_to_drop_table(path);
  if (status != 0 && status != ENOENT) notes_of(current_thd).refused_drop = path;
  return status;
}

int ha_ndb::delete_table(const char* path) { return mariadb::drop_table(path); }

int ha_ndb::rename_table(const char* from, const char* to) {
  if (is_recovering()) {
    recover_table(TableName::of_path(from), TableName::of_path(to).table);
    return 0;
  }
  THD* thd = ha_thd();
  remove_frm_afterwards(thd, to);
  persistent_statistics().leave_to_statement(thd, {TableName::of_path(from), TableName::of_path(to)});
  if (has_trait(*thd->lex, kAltersTable))  // a copy may get a new name without a call for the old one
    persistent_statistics().leave_to_statement(thd, {name_in(*thd->lex->query_tables)});
  if (notes_of(thd).are_tables_final) return 0;
  Failure failure;
  if (TableCopy* copy = TableCopy::of(thd); copy == nullptr || !copy->stays_in_cluster()) {
    failure = complete_arrival(thd);
    if (!failure) failure = stop_point(thd, "rename.before_commit");
    if (!failure) failure = Renames::add(thd, TableName::of_path(from), TableName::of_path(to));
  } else if (copy->is_at(from)) {
    failure = copy->exchange(TableName::of_path(to));
    if (!failure) notes_of(thd).are_tables_final = true;
  }
  if (failure.error == Error::no_such_table) return HA_ERR_NO_SUCH_TABLE;
  if (is_ill_formed_key(failure)) {
    warn(thd, failure.sentence());
    return HA_ERR_CANNOT_ADD_FOREIGN;
  }
  return failure ? report_change(thd, failure) : 0;
}

int ha_ndb::truncate() {
  meta::AlterTable change;
  change.change = meta::AlterTable::Change::truncate;
  change.table = definition().name;
  change.unchecked = !definition().children.empty() && !checks_foreign_keys(ha_thd());
  Failure failure = SchemaClient(ha_thd()).alter(change, definition());
  if (!failure) failure = bind();
  return failure ? report_change(ha_thd(), failure) : 0;
}

int ha_ndb::optimize(THD* thd, HA_CHECK_OPT*) {
  if (!is_stored_as_declared(definition())) return HA_ADMIN_TRY_ALTER;
  const auto cluster = connections().get();
  const auto killed = [&] { return thd->killed != NOT_KILLED; };
  const Failure failure =
      cluster ? client::compact_memory(**cluster, {&definition().id, 1}, killed) : cluster.failure();
  if (failure) report_change(thd, failure);
  return failure ? HA_ADMIN_FAILED : HA_ADMIN_OK;
}

}  // namespace ndb::mariadb
