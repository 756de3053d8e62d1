// CREATE, DROP, RENAME, TRUNCATE, OPTIMIZE and ALTER TABLE.
#include "alteration.h"
#include "client/inspection.h"
#include "connections.h"
#include "ddl_recovery.h"
#include "definition.h"
#include "discovery.h"
#include "disk_data.h"
#include "errors.h"
#include "foreign_keys.h"
#include "ha_ndb.h"
#include "meta/names.h"
#include "new_rules.h"
#include "partitions.h"
#include "server_image.h"

namespace ndb::mariadb {
namespace {

bool checks_foreign_keys(const THD* thd) { return (thd->variables.option_bits & OPTION_NO_FOREIGN_KEY_CHECKS) == 0; }

struct PlannedAlteration final : inplace_alter_handler_ctx {
  PlannedAlteration(TABLE& table, const meta::Table& old, TABLE& altered, const Alter_info& statement)
      : alteration(table.in_use, old), rules(table, TableName::of(old), altered, statement), running(*table.s) {}
  Alteration alteration;
  NewRules rules;
  LocalAlteration running;
};

// FORCE by itself is the plain spelling of REORGANIZE PARTITION.
bool reorganises(const Alter_inplace_info& info) {
  return info.alter_info->flags == ALTER_RECREATE && info.alter_info->partition_flags == 0;
}

Failure check_supported(const Alter_inplace_info& info) {
  // The rows of other servers would not be tested, or computed anew.
  constexpr alter_table_operations kRefused = ALTER_STORED_GCOL_EXPR | ALTER_ADD_PERIOD | ALTER_ADD_SYSTEM_VERSIONING;
  if ((info.handler_flags & kRefused) != 0) return unsupported("this change of a generated column or a period");
  if (info.ignore) return unsupported("ALTER IGNORE TABLE");
  return {};
}

// MariaDB would copy the table for a change of its partitions or of its order.
Failure check_instead_of_copy(const TABLE& altered, const Alter_info& statement, bool ignores) {
  constexpr alter_table_operations kBeside = ALTER_ORDER | ALTER_ADD_INDEX | ALTER_DROP_INDEX;
  const bool orders = (statement.flags & ALTER_ORDER) != 0;
  if ((statement.partition_flags == 0 && !orders) || (statement.flags & ~kBeside) != 0)
    return unsupported("an ALTER TABLE that copies the table");
  if (ignores) return unsupported("ALTER IGNORE TABLE");
  if ((statement.partition_flags & (ALTER_PARTITION_CONVERT_IN | ALTER_PARTITION_CONVERT_OUT)) != 0)
    return unsupported("converting a partition");
  // Its rows would need new keys, and another server's UPDATE could miss one that moves.
  if (orders && altered.s->primary_key == MAX_KEY) return unsupported("ORDER BY for a table without a primary key");
  return {};
}

}  // namespace

bool ha_ndb::has_rows() const {
  const auto cluster = connections().get();
  const auto count = cluster ? (*cluster)->count(cluster_table()) : cluster.failure();
  return !count || *count != 0;
}

// In place of a copy, which would lose what other servers write meanwhile.
Failure ha_ndb::alter_without_copy(TABLE& altered, const HA_CREATE_INFO& options) {
  THD* thd = ha_thd();
  const Alter_info& statement = thd->lex->alter_info;
  if (options.alter_info == nullptr) return unsupported("an ALTER TABLE that copies the table");
  if (Failure f = check_instead_of_copy(altered, statement, thd->lex->ignore)) return f;
  PlannedAlteration planned(*table, definition(), altered, *options.alter_info);
  if (Failure f = planned.alteration.plan(altered, *options.alter_info, options)) return f;
  if ((statement.flags & ALTER_ORDER) != 0) {
    push_warning_printf(thd, Sql_condition::WARN_LEVEL_WARN, ER_UNKNOWN_ERROR,
                        "ORDER BY ignored as the rows of table '%s' come in the order of its primary key",
                        table_share->table_name.str);
  }
  if ((statement.partition_flags & ALTER_PARTITION_DROP) != 0) {
    const auto dropped = named_partitions(statement, *table);
    if (Failure f = dropped ? remove_rows_of(*dropped) : Failure{Error::bad_definition, {}}) return f;
  }
  thd_progress_init(thd, 1);
  Failure failure = planned.rules.carry_out(planned.alteration);
  thd_progress_end(thd);
  if (!failure) note_repartitioned(thd);
  return failure;
}

int ha_ndb::create(const char* path, TABLE* form, HA_CREATE_INFO* info) {
  THD* thd = ha_thd();
  const TABLE_LIST* source = thd->lex->query_tables;
  const bool alters = thd->lex->sql_command != SQLCOM_CREATE_TABLE && source != nullptr && source->table != nullptr;
  if (alters && is_ours(source->table->s->db_type())) {
    const Failure failure = static_cast<ha_ndb*>(source->table->file)->alter_without_copy(*form, *info);
    return failure ? report_change(thd, failure) : 0;
  }
  if (!alters && (info->data_file_name != nullptr || info->index_file_name != nullptr))
    return report(thd, unsupported("DATA DIRECTORY and INDEX DIRECTORY"));
  auto t = definition_of(thd, *form, TableName::of_path(path), form->part_info);
  Failure failure = t.failure();
  if (!failure && info->alter_info != nullptr) failure = add_foreign_keys(thd, *info->alter_info, &*t);
  if (failure) return report(thd, failure);
  add_supporting_indexes(&*t);
  take_storage_of_model(thd, &*t);
  take_storage_options(thd, *info, &*t);
  if (form->found_next_number_field != nullptr && info->auto_increment_value > 1)
    t->first_number = info->auto_increment_value;
  auto image = stored_image(*t, form->s, nullptr);
  if (!image) return report(thd, image.failure());
  t->server_image = std::move(*image);
  failure = SchemaClient(thd).create(*t);
  return failure ? report_change(thd, failure) : 0;
}

int drop_table(handlerton* engine, const char* path) {
  THD* thd = current_thd;
  if (is_recovering()) return recover_table(TableName::of_path(path), {}), ENOENT;
  if (is_repartitioned(thd)) return 0;
  const auto known = dictionary().find(TableName::of_path(path));
  const auto catalog = dictionary().catalog();
  if (!known || !catalog || (*known)->engine != engine) return ENOENT;
  const meta::Table& t = (*known)->table.definition();
  const auto goes_too = [&](const std::string& name) {
    const meta::Table* child = (*catalog)->table(name);
    return child == nullptr || child->database == t.database;
  };
  const bool with_database = thd->lex->sql_command == SQLCOM_DROP_DB && std::ranges::all_of(t.children, goes_too);
  const Failure failure =
      SchemaClient(thd).drop(t, !t.children.empty() && (with_database || !checks_foreign_keys(thd)));
  if (failure.error == Error::no_such_table) return ENOENT;
  if (failure.error == Error::row_referenced) return HA_ERR_ROW_IS_REFERENCED;
  return failure ? report_change(thd, failure) : 0;
}

int ha_ndb::delete_table(const char* path) { return mariadb::drop_table(ht, path); }

int ha_ndb::rename_table(const char* from, const char* to) {
  remove_frm_afterwards(ha_thd(), to);
  if (is_recovering()) return recover_table(TableName::of_path(from), TableName::of_path(to).table), 0;
  if (is_repartitioned(ha_thd())) return 0;
  const auto known = dictionary().find(TableName::of_path(from));
  if (!known) return known.error() == Error::no_such_table ? HA_ERR_NO_SUCH_TABLE : report(ha_thd(), known.failure());
  const Failure failure = SchemaClient(ha_thd()).rename((*known)->table.definition(), TableName::of_path(to));
  return failure ? report_change(ha_thd(), failure) : 0;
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
  const auto cluster = connections().get();
  const auto killed = [&] { return thd->killed != NOT_KILLED; };
  const Failure failure =
      cluster ? client::compact_memory(**cluster, {&definition().id, 1}, killed) : cluster.failure();
  if (failure) report_change(thd, failure);
  return failure ? HA_ADMIN_FAILED : HA_ADMIN_OK;
}

enum_alter_inplace_result ha_ndb::check_if_supported_inplace_alter(TABLE* altered, Alter_inplace_info* info) {
  if (reorganises(*info)) return HA_ALTER_INPLACE_COPY_NO_LOCK;
  THD* thd = ha_thd();
  auto* planned = new (thd->mem_root) PlannedAlteration(*table, definition(), *altered, *info->alter_info);
  info->handler_ctx = planned;
  Failure failure = check_supported(*info);
  if (!failure) failure = planned->alteration.plan(*altered, *info->alter_info, *info->create_info);
  if (!failure && planned->rules.excludes_rows() && !planned->alteration.is_reversible() && has_rows())
    failure = unsupported("a new CHECK beside a change that drops, renames or rounds a column; add it by itself");
  if (!failure && narrows_unlisted_members(*altered, *info->alter_info) && has_rows())
    failure = unsupported("other changes than new members for this ENUM or SET, in a table that has rows");
  if (failure) {
    report(thd, failure);
    return HA_ALTER_ERROR;
  }
  if (planned->rules.needs_rebuild()) return HA_ALTER_INPLACE_COPY_NO_LOCK;
  if (planned->alteration.is_instant()) return HA_ALTER_INPLACE_INSTANT;
  return planned->alteration.rebuilds() ? HA_ALTER_INPLACE_COPY_NO_LOCK : HA_ALTER_INPLACE_NOCOPY_NO_LOCK;
}

bool ha_ndb::inplace_alter_table(TABLE*, Alter_inplace_info* info) {
  THD* thd = ha_thd();
  thd_progress_init(thd, 1);
  auto* planned = static_cast<PlannedAlteration*>(info->handler_ctx);
  const Failure failure =
      reorganises(*info) ? SchemaClient(thd).reorganise(definition()) : planned->rules.carry_out(planned->alteration);
  thd_progress_end(thd);
  if (failure) report_change(thd, failure);
  return static_cast<bool>(failure);
}

bool ha_ndb::commit_inplace_alter_table(TABLE*, Alter_inplace_info* info, bool commit) {
  if (commit) remove_frm_afterwards(ha_thd(), table_share->normalized_path.str);
  info->group_commit_ctx = nullptr;
  return false;
}

}  // namespace ndb::mariadb
