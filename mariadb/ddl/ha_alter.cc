// ALTER TABLE. The cluster makes it online if it gives exactly MariaDB's result (online_change.h); otherwise MariaDB
// copies the table (table_copy.h).
#include "departures.h"
#include "discovery.h"
#include "errors.h"
#include "ha_ndb.h"
#include "key_columns.h"
#include "local_tables.h"
#include "online_change.h"
#include "online_clauses.h"
#include "partition_move.h"
#include "partition_removal.h"
#include "partitions.h"
#include "schema_client.h"
#include "statement.h"
#include "table_copy.h"

namespace ndb::mariadb {
namespace {

struct PlannedAlteration final : inplace_alter_handler_ctx {
  PlannedAlteration(TABLE& table, const meta::Table& old, TABLE& altered, const Alter_info& statement)
      : alteration(table.in_use, old), online(table, altered, statement, alteration), running(*table.s) {}
  Alteration alteration;
  OnlineChange online;
  LocalAlteration running;
  bool awaits_commit = false;  // where MariaDB holds the exclusive lock
};

// MariaDB asks for a copy at every change of partitions or of the order, although most of them concern no row here.
bool changes_only_partitions_or_order(const TABLE& altered, THD* thd) {
  constexpr alter_table_operations kBeside = ALTER_ORDER | ALTER_ADD_INDEX | ALTER_DROP_INDEX;
  const Alter_info& statement = thd->lex->alter_info;
  const bool orders = (statement.flags & ALTER_ORDER) != 0;
  return (statement.partition_flags != 0 || orders) && (statement.flags & ~kBeside) == 0 && !thd->lex->ignore &&
         statement.algorithm(thd) != Alter_info::ALTER_TABLE_ALGORITHM_COPY &&
         (!orders || altered.s->primary_key != MAX_KEY);
}

bool fails(THD* thd, const Failure& failure) {
  if (failure) report_change(thd, failure);
  return static_cast<bool>(failure);
}

// MariaDB leaves an .frm file, which says nothing of indexes that are being built. Nobody may open the table by it.
void remove_frm_under_lock(THD* thd, const TABLE& table) {
  MDL_request copy;
  MDL_REQUEST_INIT_BY_KEY(&copy, table.mdl_ticket->get_key(), table.mdl_ticket->get_type(), MDL_EXPLICIT);
  if (thd->locked_tables_mode == LTM_NONE && !thd->mdl_context.try_acquire_lock(&copy) && copy.ticket != nullptr) {
    const TableName name{table.s->db.str, table.s->table_name.str};
    Statement::of(thd).finally([thd, name, ticket = copy.ticket] {  // after an error, MariaDB may have released it
      if (thd->mdl_context.is_lock_owner(MDL_key::TABLE, name.database.c_str(), name.table.c_str(), MDL_SHARED))
        thd->mdl_context.release_lock(ticket);
    });
  }
  remove_frm_afterwards(thd, table.s->normalized_path.str);
}

}  // namespace

enum_alter_inplace_result ha_ndb::check_if_supported_inplace_alter(TABLE* altered, Alter_inplace_info* info) {
  if (reorganises(*info)) {
    warn_of_untested_columns(*table);
    return HA_ALTER_INPLACE_COPY_NO_LOCK;
  }
  THD* thd = ha_thd();
  auto* planned = new (thd->mem_root) PlannedAlteration(*table, definition(), *altered, *info->alter_info);
  info->handler_ctx = planned;
  Alteration& alteration = planned->alteration;
  if (const Failure failure = alteration.plan(*altered, *info->alter_info, *info->create_info)) {
    report(thd, failure);
    return HA_ALTER_ERROR;
  }
  warn_of_retyped_key_column(*table, *info->alter_info);
  const bool renames = (info->handler_flags & ALTER_RENAME) != 0;
  alteration.plan_online(
      *altered, renames ? TableName{altered->s->db.str, altered->s->table_name.str} : TableName::of(definition()));
  if (const std::string reason = planned->online.reason_for_copy(*info); !reason.empty()) {
    const bool copies_keys = permit_copy_of_key_columns(*table, *altered, *info);
    if (copies_keys || !planned->online.must_replace_copy(*info)) return ask_for_copy(thd, *info, alteration, reason);
    planned->online.replace_copy();
    return HA_ALTER_INPLACE_COPY_NO_LOCK;
  }
  if (alteration.cost() == schema::Cost::instant) return HA_ALTER_INPLACE_INSTANT;
  planned->awaits_commit = alteration.cost() != schema::Cost::rebuilds && planned->online.needs_no_job();
  return alteration.cost() == schema::Cost::rebuilds ? HA_ALTER_INPLACE_COPY_NO_LOCK : HA_ALTER_INPLACE_NOCOPY_NO_LOCK;
}

bool ha_ndb::inplace_alter_table(TABLE*, Alter_inplace_info* info) {
  THD* thd = ha_thd();
  auto* planned = static_cast<PlannedAlteration*>(info->handler_ctx);
  if (planned != nullptr && fails(thd, planned->online.test_rows())) return true;
  if (planned != nullptr && planned->awaits_commit) return false;
  thd_progress_init(thd, 1);
  const Failure failure = planned == nullptr ? SchemaClient(thd).reorganise(definition()) : planned->online.carry_out();
  thd_progress_end(thd);
  if (fails(thd, failure)) return true;
  notes_of(thd).are_tables_final = true;
  return false;
}

bool ha_ndb::commit_inplace_alter_table(TABLE*, Alter_inplace_info* info, bool commit) {
  THD* thd = ha_thd();
  auto* planned = static_cast<PlannedAlteration*>(info->handler_ctx);
  info->group_commit_ctx = nullptr;
  if (!commit) return false;
  if (planned != nullptr && planned->awaits_commit && fails(thd, planned->online.carry_out())) return true;
  notes_of(thd).are_tables_final = true;
  remove_frm_under_lock(thd, *table);
  return false;
}

Failure ha_ndb::create_second_table(const char* path, TABLE& altered, const HA_CREATE_INFO& options) {
  THD* thd = ha_thd();
  NDB_CHECK(options.alter_info != nullptr);
  const Alter_info& statement = *options.alter_info;
  PlannedAlteration planned(*table, definition(), altered, statement);
  Alteration& alteration = planned.alteration;
  if (Failure f = alteration.plan(altered, statement, options)) return f;
  if ((statement.partition_flags & ALTER_PARTITION_CONVERT_OUT) != 0)
    return PartitionMove(*table, definition()).convert_to_table(path, alteration.target(), statement);
  if ((statement.partition_flags & ALTER_PARTITION_CONVERT_IN) != 0)
    return PartitionMove(*table, definition()).convert_to_partition(path, alteration.target(), statement, altered);
  if ((statement.flags & ALTER_ORDER) != 0 && altered.s->primary_key != MAX_KEY) {
    push_warning_printf(thd, Sql_condition::WARN_LEVEL_WARN, ER_UNKNOWN_ERROR,
                        "ORDER BY ignored as the rows of table '%s' come in the order of its primary key",
                        table_share->table_name.str);
  }
  warn_if_default_loses_rows(statement, *table);
  const bool drops = (thd->lex->alter_info.partition_flags & ALTER_PARTITION_DROP) != 0;
  const bool tests_rows = !drops && !keeps_all_rows(thd->lex->alter_info, altered.part_info);
  // Deleting the rows of a parent would run the actions of its foreign keys.
  const bool needs_copy = tests_rows || (drops && !definition().children.empty());
  if (altered.s->db_type() == ht && changes_only_partitions_or_order(altered, thd) &&
      !(needs_copy && TableCopy::is_possible())) {
    alteration.plan_online(altered, TableName::of(definition()));
    if (alteration.obstacle().empty()) {
      if (tests_rows || (drops && !TableCopy::is_possible())) planned.online.replace_copy();
      if (drops) {
        const auto dropped = named_partitions(statement, *table);
        if (!dropped) return {Error::bad_definition, {}};
        if (Failure f = empty_partitions(*table, definition(), *dropped)) return f;
      }
      if (Failure f = planned.online.test_rows()) return f;
      thd_progress_init(thd, 1);
      Failure failure = planned.online.carry_out();
      thd_progress_end(thd);
      if (!failure) notes_of(thd).are_tables_final = true;
      return failure;
    }
  }
  meta::Table result = alteration.target();
  std::vector<std::string> parents;
  for (const meta::ForeignKey& key : std::span(result.foreign).subspan(alteration.kept_keys()))
    parents.push_back(key.parent);
  const auto copy = TableCopy::begin(*table, definition(), parents);
  if (!copy) return copy.failure();
  result.first_number = 0;
  if (altered.found_next_number_field != nullptr) {
    info(HA_STATUS_AUTO);  // others may have taken numbers since MariaDB asked
    const bool is_given = (options.used_fields & HA_CREATE_USED_AUTO) != 0 || options.auto_increment_value == 0;
    const ulonglong next = is_given ? options.auto_increment_value : stats.auto_increment_value;
    result.first_number = next > 1 ? next : 0;
  }
  return (*copy)->create(path, std::move(result), alteration.kept_keys(), statement);
}

bool ha_ndb::leaves_cluster() const {
  const LEX& statement = *ha_thd()->lex;
  const handlerton* engine = engine_after_alteration(ha_thd());
  if (engine == nullptr || is_ours(engine)) return false;
  return statement.query_tables != nullptr && statement.query_tables->table == table;
}

// As InnoDB does, the engine keeps a table that foreign keys connect with others.
bool ha_ndb::can_switch_engines() {
  if (const LEX& lex = *ha_thd()->lex; exchanges_partition(lex))
    return dynamic_cast<ha_ndb&>(*lex.query_tables->table->file).exchange_partition();
  return !leaves_cluster() || (definition().foreign.empty() && definition().children.empty());
}

// MariaDB renames the table's .frm file away before it drops the table.
Failure ha_ndb::begin_to_leave() {
  THD* thd = ha_thd();
  if (TableCopy::of(thd) != nullptr) return {};
  if (!keep_writers_out(*table)) return {Error::cancelled, {}};
  // MariaDB takes the move for done even if the engine cannot drop the table in the end.
  if (Failure f = lock_for_change(thd, {servers::Resource::of(definition(), servers::Mode::exclusive)})) return f;
  if (Failure f = TableCopy::begin(*table, definition()).failure()) return f;
  if (Failure f = note_departure(thd, *table_share, definition().id)) return f;
  locked_file_ = {};
  remove_frm_afterwards(thd, table_share->normalized_path.str);
  return write_own_frm(thd, *table_share, binding_->known())
             ? Failure{}
             : Failure{Error::os_failed, "the server cannot write the table's definition"};
}

}  // namespace ndb::mariadb
