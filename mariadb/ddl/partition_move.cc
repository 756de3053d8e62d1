#include "partition_move.h"

#include "errors.h"
#include "meta/apply/apply_rules.h"
#include "meta/names.h"
#include "partition_definition.h"
#include "partitions.h"
#include "row_conversion.h"
#include "schema_client.h"
#include "table_rows.h"

namespace ndb::mariadb {
namespace {

TableName name_of_open(const TABLE& table) { return TableName::of_path(table.s->normalized_path.str); }

// Of record[0].
bool is_in_partition(TABLE& table, std::size_t partition) {
  const Strictness quiet(table.in_use, Strictness::silent);
  compute_virtual_columns(table);
  return partition_of(table) == partition;
}

struct NamedPartition {
  partition_element* element = nullptr;
  uint32 number = 0;
};

Result<NamedPartition> find_partition(TABLE& table, const char* name) {
  NamedPartition found;
  found.element = table.part_info->get_part_elem(partition_named(name), nullptr, 0, &found.number);
  if (found.element == nullptr) return server_error(ER_UNKNOWN_PARTITION, name, table.alias.c_ptr());
  if (found.number == NOT_A_PARTITION_ID) return server_error(ER_PARTITION_INSTEAD_OF_SUBPARTITION);
  return found;
}

// REQUIRES: the two have the same columns.
Failure check_rows_belong(TABLE& table, TABLE& partitioned, std::size_t partition) {
  NDB_CHECK(table.s->reclength == partitioned.s->reclength);
  partitioned.use_all_columns();
  return TableRows(table, name_of_open(table)).read([&](std::uint64_t) -> Result<bool> {
    std::memcpy(partitioned.record[0], table.record[0], table.s->reclength);
    if (is_in_partition(partitioned, partition)) return true;
    if (partition_of(partitioned)) return server_error(ER_ROW_DOES_NOT_MATCH_PARTITION);
    partitioned.part_info->print_no_partition_found(&partitioned, MYF(0));
    return Error::bad_definition;
  });
}

std::uint64_t next_number_of(TABLE& table) {
  if (table.found_next_number_field == nullptr) return 0;
  table.file->info(HA_STATUS_AUTO);
  return table.file->stats.auto_increment_value;
}

Failure copy_all_rows(TABLE& table, const TableName& copy) {
  return TableRows(table, name_of_open(table)).copy_to(copy, [] { return false; });
}

bool has_partition_flag(const LEX& statement, ulong flags) {
  return statement.sql_command == SQLCOM_ALTER_TABLE && (statement.alter_info.partition_flags & flags) != 0;
}

}  // namespace

bool exchanges_partition(const LEX& statement) { return has_partition_flag(statement, ALTER_PARTITION_EXCHANGE); }

bool converts_partition(const LEX& statement) {
  return has_partition_flag(statement, ALTER_PARTITION_CONVERT_IN | ALTER_PARTITION_CONVERT_OUT);
}

// ---- locks

Failure PartitionMove::lock(const TableName& other, meta::TableLockMode mode) {
  const auto copy = TableCopy::begin(table_, old_, {}, meta::LockedTable{other.in_cluster(), mode});
  const auto known = copy ? dictionary().find(TableName::of(old_)) : copy.failure();
  if (!known) return known.failure();
  copy_ = *copy;
  const meta::Table& t = (*known)->table.definition();
  if (t.foreign.empty() && t.children.empty()) return {};
  return unsupported("exchanging or converting a partition of a table with foreign keys");
}

Result<meta::Table> PartitionMove::lock_existing(TABLE& other, meta::TableLockMode mode) {
  if (Failure f = lock(name_of_open(other), mode)) return f;
  const auto known = dictionary().find(name_of_open(other));
  if (!known) return known.failure();
  const meta::Table& t = (*known)->table.definition();
  if (!t.foreign.empty() || !t.children.empty())
    return server_error(ER_PARTITION_EXCHANGE_FOREIGN_KEY, other.s->table_name.str);
  return meta::rules::as_defined(t);
}

Result<TableName> PartitionMove::reserve_new_name() {
  LEX& lex = *thd_->lex;
  const Alter_table_ctx names(thd_, lex.query_tables, 0, &lex.first_select_lex()->db, &lex.name);
  const TableName name{names.new_db.str, names.new_name.str};
  if (Failure f = check_is_no_copy(name)) return f;
  MDL_request database, table;
  MDL_REQUEST_INIT(&database, MDL_key::SCHEMA, names.new_db.str, "", MDL_INTENTION_EXCLUSIVE, MDL_TRANSACTION);
  MDL_REQUEST_INIT(&table, MDL_key::TABLE, names.new_db.str, names.new_name.str, MDL_EXCLUSIVE, MDL_TRANSACTION);
  for (MDL_request* request : {&database, &table}) {
    if (thd_->mdl_context.acquire_lock(request, static_cast<double>(thd_->variables.lock_wait_timeout)))
      return Error::row_locked;
  }
  if (ha_table_exists(thd_, &names.new_db, &names.new_name))
    return server_error(ER_TABLE_EXISTS_ERROR, names.new_name.str);
  if (Failure f = lock(name, meta::TableLockMode::alter)) return f;
  const auto catalog = dictionary().catalog();
  if (!catalog) return catalog.failure();
  if ((*catalog)->table(name.in_cluster()) != nullptr) return server_error(ER_TABLE_EXISTS_ERROR, names.new_name.str);
  return name;
}

// ---- rows

// InnoDB has a counter in each partition. Here the side with the highest number takes the table's.
Result<PartitionMove::Counters> PartitionMove::split_counter(std::size_t partition) {
  Counters next;
  if (table_.found_next_number_field == nullptr) return next;
  Field& field = *table_.found_next_number_field;
  const Failure failure = TableRows(table_, TableName::of(old_)).read([&](std::uint64_t) {
    const longlong value = field.val_int();
    std::uint64_t& side = is_in_partition(table_, partition) ? next.leaving : next.staying;
    if (value > 0 || field.is_unsigned())
      side = std::max(side, std::min(static_cast<std::uint64_t>(value), UINT64_MAX - 1) + 1);
    return true;
  });
  if (failure) return failure;
  std::uint64_t& highest = next.leaving > next.staying ? next.leaving : next.staying;
  highest = std::max(highest, next_number_of(table_));
  return next;
}

// Creates and fills the copy that becomes the table with this definition.
Failure PartitionMove::copy_partition(std::size_t partition, meta::Table definition) {
  const meta::Table copy = named_as_copy(std::move(definition));
  if (Failure f = SchemaClient(thd_).create(copy)) return f;
  return TableRows(table_, TableName::of(old_)).copy_to(TableName::of(copy), [&] {
    return !is_in_partition(table_, partition);
  });
}

// ---- statements

Failure PartitionMove::exchange() {
  TABLE& other = *thd_->lex->query_tables->next_local->table;
  const auto partition = find_partition(table_, thd_->lex->alter_info.partition_names.head());
  auto definition = partition ? lock_existing(other, meta::TableLockMode::alter) : partition.failure();
  if (!definition) return definition.failure();
  if (Failure f = check_defined_as_partition(other, table_, partition->element)) return f;
  if (Failure f = check_rows_belong(other, table_, partition->number)) return f;
  const auto next = split_counter(partition->number);
  if (!next) return next.failure();
  meta::Table result = meta::rules::as_defined(old_);
  result.first_number = std::max(next->staying, next_number_of(other));
  definition->first_number = next->leaving;
  const auto leaves = [&] { return is_in_partition(table_, partition->number); };
  Failure f = copy_->create(std::move(result), 0);
  if (!f) f = TableRows(table_, TableName::of(old_)).copy_to(copy_->name(), leaves);
  if (!f) f = copy_all_rows(other, copy_->name());
  if (!f) f = copy_partition(partition->number, std::move(*definition));
  if (!f) f = await_readers(other);
  if (!f) f = await_readers(table_);
  return f ? f : copy_->exchange(TableName::of(old_));
}

Failure PartitionMove::convert_to_table(const char* path, meta::Table result, const Alter_info& statement) {
  const auto partition = find_partition(table_, thd_->lex->alter_info.partition_names.head());
  const auto name = partition ? reserve_new_name() : partition.failure();
  auto definition = name ? without_partitions(table_, old_) : name.failure();
  const auto next = definition ? split_counter(partition->number) : definition.failure();
  if (!next) return next.failure();
  place(&*definition, name->cluster_database(), name->table);
  definition->first_number = next->leaving;
  result.first_number = next->staying;
  if (Failure f = copy_->create(path, std::move(result), 0, statement)) return f;
  return copy_partition(partition->number, std::move(*definition));
}

Failure PartitionMove::convert_to_partition(const char* path, meta::Table result, const Alter_info& statement,
                                            TABLE& altered) {
  const TABLE_LIST& named = *thd_->lex->query_tables->next_local;
  if (named.view != nullptr || named.table == nullptr)
    return server_error(ER_WRONG_OBJECT, named.db.str, named.table_name.str, "BASE TABLE");
  TABLE& other = *named.table;
  if (Failure f = check_defined_as_partition(other, table_, nullptr)) return f;
  const auto partition = find_partition(altered, text_of(thd_->lex->part_info->partitions.head()->partition_name));
  Failure f = partition ? await_readers(other) : partition.failure();
  if (!f) f = lock_existing(other, meta::TableLockMode::drop).failure();
  if (!f) f = check_rows_belong(other, altered, partition->number);
  if (!f) f = check_default_keeps_rows(statement, table_, altered);
  if (f) return f;
  result.first_number = std::max(next_number_of(table_), next_number_of(other));
  f = copy_->create(path, std::move(result), 0, statement);
  return f ? f : copy_all_rows(other, copy_->name());
}

}  // namespace ndb::mariadb
