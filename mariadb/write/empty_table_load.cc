#include "empty_table_load.h"

#include "backup_lock.h"
#include "errors.h"
#include "handler/row_source.h"
#include "meta/apply/apply_rules.h"
#include "meta/load_mark.h"
#include "meta/loads.h"
#include "schema_client.h"
#include "session.h"
#include "settings.h"
#include "stop_points.h"
#include "table_copy.h"
#include "table_rewrite.h"

namespace ndb::mariadb {
namespace {

Failure load_is_too_large(std::string_view obstacle) {
  return {Error::not_supported,
          fmt::format("this load exceeds the memory for one transaction, and cannot commit in parts {}; "
                      "split the file, or raise DataMemory",
                      obstacle)};
}

// A part would commit the writes to such a table, and end the locks on its rows.
bool uses_other_tables(const TABLE& form) {
  for (const TABLE_LIST* used = form.in_use->lex->query_tables; used != nullptr; used = used->next_global) {
    if (used->table == nullptr || used->table == &form || used->sequence) continue;
    if (used->prelocking_placeholder != TABLE_LIST::PRELOCK_FK) return true;
  }
  return false;
}

// By a transaction of its own, which does not see the rows of the load.
Failure check_table_is_empty(THD* thd, const client::Table& table) {
  handler::Transaction reader;
  reader.attach(Session::of(thd).transaction().cluster());
  handler::RowSource rows(reader, table);
  if (Failure failure = rows.scan({})) return failure;
  return rows.at_end() ? Failure{} : load_is_too_large("into a table that has rows");
}

// Nobody must refer to a row that a failure takes away again.
std::vector<std::string> children_to_lock(const THD& thd, const meta::Table& t) {
  if ((thd.variables.option_bits & OPTION_NO_FOREIGN_KEY_CHECKS) != 0) return {};
  std::vector<std::string> children = t.children;
  std::erase(children, t.name);
  return children;
}

Failure lock_on_this_server(THD* thd, const TableName& name, enum_mdl_type type) {
  MDL_request request;
  MDL_REQUEST_INIT(&request, MDL_key::TABLE, name.database.c_str(), name.table.c_str(), type, MDL_TRANSACTION);
  if (thd->mdl_context.acquire_lock(&request, static_cast<double>(thd->variables.lock_wait_timeout)))
    return {Error::cancelled, {}};
  keep_for_change(thd, request.ticket);
  return {};
}

// The load holds row locks, and no server sees a deadlock through those. So it waits only as long as for a row.
// A table lock counts its timeout from the start of the statement.
ulong timeout_of_load_locks(THD* thd) {
  const auto elapsed_s = static_cast<ulong>((microsecond_interval_timer() - thd->start_utime) / 1'000'000);
  const auto for_row_s = static_cast<ulong>(settings::lock_wait_timeout(thd) / kSecond);
  return elapsed_s + std::min(thd->variables.lock_wait_timeout, for_row_s);
}

Failure lock_for_load(THD* thd, const meta::Catalog& catalog, const meta::Table& t) {
  SCOPE_VALUE(thd->variables.lock_wait_timeout, timeout_of_load_locks(thd));
  if (Failure failure = lock_on_this_server(thd, TableName::of(t), MDL_SHARED_NO_READ_WRITE)) return failure;
  const std::vector<std::string> children = children_to_lock(*thd, t);
  for (const std::string& name : children) {
    const meta::Table* child = catalog.table(name);
    if (child == nullptr) continue;
    if (Failure failure = lock_on_this_server(thd, TableName::of(*child), MDL_SHARED_READ_ONLY)) return failure;
  }
  if (Failure failure = lock_for_change(thd, {})) return failure;
  return begin_rewrite(thd, t, children);
}

// REQUIRES: the table is locked and empty. After the wait, it is empty in an epoch that precedes all parts.
Result<meta::Table> mark_of_load(TABLE& form, const meta::Table& t) {
  client::Cluster& cluster = Session::of(form.in_use).transaction().cluster();
  if (Failure failure = cluster.wait_for_disks()) return failure;
  cluster.refresh();
  const auto catalog = cluster.catalog();
  meta::Table mark = named_as_copy(meta::rules::as_defined(t));
  mark.foreign.clear();
  mark.comment = meta::load_mark_comment(catalog->cluster_id, t.id, catalog->durable_epoch);
  mark.server_image.clear();  // it belongs to a table with the former comment
  mark.server_rule.clear();
  if (form.found_next_number_field == nullptr) return mark;
  form.file->info(HA_STATUS_AUTO);
  mark.first_number = std::max<std::uint64_t>(t.first_number, form.file->stats.auto_increment_value);
  return mark;
}

Failure keep_loaded_rows(THD* thd, const meta::Table& mark) {
  if (Failure failure = stop_point(thd, "load.filled")) return failure;
  return SchemaClient(thd).drop(mark, false);
}

// An answer may be lost, so the catalog decides whether the rows have stayed.
void end_load_into_empty_table(THD* thd, TableId table, const meta::Table& mark) {
  Diagnostics_area& answer = *thd->get_stmt_da();
  const Failure failure = answer.is_ok() ? keep_loaded_rows(thd, mark) : Failure{};
  const meta::TableLockId lock = Statement::of(thd).table_lock();
  Statement::of(thd).rewrite_lock().reset();
  if (!failure) return;
  const auto catalog = dictionary().catalog();
  const bool has_lock_ended = catalog && !(*catalog)->locks.contains(lock);
  if (has_lock_ended && (*catalog)->table(table) != nullptr) return;
  answer.reset_diagnostics_area();
  report_change(thd, failure);
}

}  // namespace

Failure begin_load_into_empty_table(Binding& binding) {
  TABLE& form = binding.form();
  THD* thd = form.in_use;
  const meta::Table t = binding.table().definition();
  if (uses_other_tables(form)) return load_is_too_large("while it uses other tables");
  if (Failure failure = check_table_is_empty(thd, binding.table())) return failure;  // before anybody has to wait
  const auto catalog = dictionary().catalog();
  if (!catalog) return catalog.failure();
  if ((*catalog)->feature_level < meta::kLevelWithUndoneLoads) return load_is_too_large("before 'ndb-mgm upgrade'");
  if (Failure failure = exclude_backups(thd)) return failure;
  if (Failure failure = lock_for_load(thd, **catalog, t)) return failure;
  if (Failure failure = check_table_is_empty(thd, binding.table())) return failure;
  const Result<meta::Table> marked = mark_of_load(form, t);
  if (!marked) return marked.failure();
  if (Failure failure = SchemaClient(thd).create(*marked)) return failure;
  Statement::of(thd).finally([thd, id = t.id, mark = *marked] { end_load_into_empty_table(thd, id, mark); });
  return {};
}

}  // namespace ndb::mariadb
