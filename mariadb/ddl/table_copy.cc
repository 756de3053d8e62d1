#include "table_copy.h"

#include "copy_facts.h"
#include "definition.h"
#include "meta/names.h"
#include "partitions.h"
#include "row_conversion.h"
#include "schema/alter_plan.h"
#include "schema_client.h"
#include "session.h"
#include "statement.h"
#include "stop_points.h"

namespace ndb::mariadb {

meta::Table named_as_copy(meta::Table t) {
  place(&t, std::string(t.database), std::string(own_name(t)) + std::string(meta::kCopySuffix));
  return t;
}

Failure check_is_no_copy(const TableName& name) {
  if (!name.table.ends_with(meta::kCopySuffix)) return {};
  return unsupported(fmt::format("names that end in '{}'", meta::kCopySuffix));
}

Failure await_readers(TABLE& table) {
  THD* thd = table.in_use;
  if (thd->locked_tables_mode != LTM_NONE) return {};
  const auto timeout = static_cast<double>(thd->variables.lock_wait_timeout);
  return {
      thd->mdl_context.upgrade_shared_lock(table.mdl_ticket, MDL_EXCLUSIVE, timeout) ? Error::row_locked : Error::ok,
      {}};
}

Failure begin_arrival(const TABLE& source, const meta::Table& copy) {
  if (Failure f = plan_copy(source)) return f;
  SchemaClient client(source.in_use);
  if (!client.can_hold()) return client.create(copy);
  if (Failure f = client.create_held(copy)) return f;
  notes_of(source.in_use).arrival = copy.name;
  return stop_point(source.in_use, "copy.begun");
}

Failure complete_arrival(THD* thd) {
  const std::optional<std::string> copy = std::exchange(notes_of(thd).arrival, {});
  if (!copy) return {};
  if (TABLE* source = thd->lex->query_tables->table) {
    if (Failure f = await_readers(*source)) return f;
  }
  if (Failure f = stop_point(thd, "copy.filled")) return f;
  return SchemaClient(thd).keep(*copy);
}

TableCopy* TableCopy::of(THD* thd) {
  Statement* statement = Statement::existing(thd);
  return statement != nullptr ? statement->copy().get() : nullptr;
}

Result<TableCopy*> TableCopy::begin(TABLE& source, const meta::Table& old, const std::vector<std::string>& parents,
                                    const std::optional<meta::LockedTable>& companion) {
  THD* thd = source.in_use;
  Session& session = Session::of(thd);
  auto catalog = dictionary().catalog();
  if (!catalog) return catalog.failure();
  if (Failure f = plan_copy(source)) return f;
  std::vector<meta::LockedTable> tables{{old.name, meta::TableLockMode::alter}};
  if (companion) tables.push_back(*companion);
  for (const std::string& parent : parents) {
    if ((*catalog)->table(parent) != nullptr) tables.push_back({parent, meta::TableLockMode::read});
  }
  const auto cluster = session.connection();
  auto lock = cluster ? HeldLock::take(thd, *cluster, std::move(tables)) : cluster.failure();
  if (!lock) return lock.failure();
  catalog = dictionary().catalog();
  const meta::Table* now = catalog ? (*catalog)->table(old.name) : nullptr;
  if (now == nullptr || now->id != old.id || now->server_image != old.server_image || now->columns != old.columns ||
      now->foreign != old.foreign)
    return Failure{Error::version_moved, fmt::format("table \"{}\" was altered meanwhile", old.name)};
  session.statement().copy().reset(new TableCopy(source, old, std::move(*lock)));
  Statement::of(thd).finally([thd] { Statement::of(thd).copy().reset(); });
  return session.statement().copy().get();
}

Failure TableCopy::create(const char* path, meta::Table result, std::size_t first_new_key,
                          const Alter_info& statement) {
  if ((statement.partition_flags & (ALTER_PARTITION_DROP | ALTER_PARTITION_CONVERT_OUT)) != 0) {
    const auto named = named_partitions(statement, source_);
    if (!named) return {Error::bad_definition, {}};
    dropped_partitions_ = *named;
  }
  reorganises_partitions_ = (statement.partition_flags & ALTER_PARTITION_REORGANIZE) != 0;
  constexpr ulong kMovesRows = ALTER_PARTITION_ADD | ALTER_PARTITION_DROP | ALTER_PARTITION_COALESCE |
                               ALTER_PARTITION_REORGANIZE | ALTER_PARTITION_CONVERT_IN | ALTER_PARTITION_CONVERT_OUT;
  only_moves_rows_ = (statement.partition_flags & kMovesRows) != 0;
  keeps_all_rows_ = !only_moves_rows_ && !thd_->lex->ignore;
  path_ = TableName::of_path(path);
  keeps_values_ = notes_of(thd_).alter_plan->keeps_values;
  spares_values_ = notes_of(thd_).alter_plan->spares_values;
  for (const Create_field& given : items_of(statement.create_list)) origins_.push_back(given.field);
  binlog::describe_copy(old_, facts_of_copy(source_, old_, statement), &result);
  return create(std::move(result), first_new_key);
}

Failure TableCopy::create(meta::Table result, std::size_t first_new_key) {
  result_ = std::move(result);
  meta::Table copy = named_as_copy(result_);
  copy.foreign.erase(copy.foreign.begin(), copy.foreign.begin() + static_cast<std::ptrdiff_t>(first_new_key));
  // Without a test of the rows, a new key of the table to itself need not fit the old table.
  std::erase_if(copy.foreign, [&](const meta::ForeignKey& key) { return key.unchecked && key.parent == old_.name; });
  SchemaClient client(thd_);
  if (Failure f = keeps_all_rows_ ? client.create_copy(copy, old_) : client.create(copy)) return f;
  return stop_point(thd_, "copy.begun");
}

TableName TableCopy::name_at(const char* path) const { return is_at(path) ? name() : TableName::of_path(path); }

TableName TableCopy::name() const {
  TableName name = TableName::of(old_);
  name.table += meta::kCopySuffix;
  return name;
}

// MariaDB restores the sql_mode after the last row, and opens the table anew.
void TableCopy::spare_old_values(TABLE& copy) const {
  if (keeps_stored_columns()) {  // MariaDB would not read them
    for (const Field* origin : origins_) {
      if (origin != nullptr && origin->stored_in_db()) bitmap_set_bit(source_.read_set, origin->field_index);
    }
  }
  if (only_moves_rows_) {  // the partition engine neither computes nor tests anything
    thd_->abort_on_warning = false;
    thd_->variables.sql_mode &= ~MODE_ERROR_FOR_DIVISION_BY_ZERO;
  }
  if (!spares_values_ && !only_moves_rows_) return;
  thd_->variables.sql_mode &= ~(MODE_NO_ZERO_DATE | MODE_NO_ZERO_IN_DATE);
  copy.check_constraints = nullptr;
}

// Where a column becomes NOT NULL, InnoDB stores its former default. MariaDB's copy has stored zero.
void TableCopy::fill_in_defaults(TABLE& copy) const {
  const my_ptrdiff_t to_defaults = source_.s->default_values - source_.record[0];
  for (std::size_t i = 0; i < origins_.size(); i++) {
    Field* origin = origins_[i];
    if (origin == nullptr || copy.field[i]->real_maybe_null() || !origin->is_real_null()) continue;
    if (origin->is_real_null(to_defaults) || origin->default_value != nullptr) continue;
    origin->move_field_offset(to_defaults);
    copy.field[i]->store_field(origin);
    origin->move_field_offset(-to_defaults);
  }
}

// MariaDB's copy has computed them again, perhaps in another time zone. InnoDB or the partition engine would not have.
void TableCopy::restore_stored_columns(TABLE& copy) const {
  if (keeps_values_) fill_in_defaults(copy);
  if (!keeps_stored_columns() || copy.vfield == nullptr) return;
  for (std::size_t i = 0; i < origins_.size(); i++) {
    Field* field = copy.field[i];
    if (origins_[i] == nullptr || field->vcol_info == nullptr || !field->stored_in_db()) continue;
    Copy_field value;
    value.set(field, origins_[i], false);
    value.do_copy(&value);
  }
  compute_virtual_columns(copy);
}

bool TableCopy::leaves_out(TABLE& copy) const {
  if (dropped_partitions_.empty()) return reorganises_partitions_ && check_partition(copy) != 0;
  const std::optional<std::size_t> partition = partition_of(source_);
  return partition && dropped_partitions_[*partition];
}

Failure TableCopy::exchange(const TableName& name) {
  meta::ExchangeTable exchange{old_.name, within_first_numbers(result_)};
  if (!name.is(TableName::of(old_))) place(&exchange.result, name.cluster_database(), name.table);
  if (Failure f = stop_point(thd_, "copy.filled")) return f;
  if (Failure f = SchemaClient(thd_).exchange(exchange)) return f;
  pause_point(thd_, "alter.committed");
  return {};
}

}  // namespace ndb::mariadb
