#include "partitions.h"

#include "row_conversion.h"
#include "statement.h"
#include "table_rows.h"

namespace ndb::mariadb {
namespace {

bool takes_any_row(const partition_info& partitions) {
  return partitions.part_type == HASH_PARTITION || (partitions.defined_max_value && !partitions.column_list);
}

bool has_name(const partition_element& partition, const char* name) {
  return same_identifier(name, text_of(partition.partition_name));
}

bool is_named_in(const Alter_info& statement, const partition_element& partition) {
  return std::ranges::any_of(items_of(statement.partition_names),
                             [&](const char& name) { return has_name(partition, &name); });
}

bool names_directory(const partition_element& partition) {
  if (partition.data_file_name != nullptr || partition.index_file_name != nullptr) return true;
  return std::ranges::any_of(items_of(partition.subpartitions), names_directory);
}

// Of record[0].
bool is_in_default_partition(TABLE& table) {
  const partition_info& partitions = *table.part_info;
  const std::optional<std::size_t> number = partition_of(table);
  return number && *number / std::max(partitions.num_subparts, 1U) == partitions.default_partition_id;
}

}  // namespace

void apply_partitions(partition_info& partitions, meta::Table* t) {
  if (std::ranges::any_of(items_of(partitions.partitions), names_directory))
    warn(current_thd, "a partition's DATA DIRECTORY and INDEX DIRECTORY have no effect");
  if (!takes_any_row(partitions)) t->server_rule = "the bounds of its partitions";
  if (partitions.part_type != HASH_PARTITION || !partitions.list_of_part_fields) return;
  std::vector<std::uint16_t> columns;
  for (const char& name : items_of(partitions.part_field_list)) {
    const int column = t->column(&name);
    if (std::ranges::count(t->primary_key, column) == 0) return;
    columns.push_back(static_cast<std::uint16_t>(column));
  }
  if (columns != t->primary_key) t->distribution_key = std::move(columns);  // as the cluster stores it
}

int check_partition(TABLE& table) {
  partition_info* partitions = table.part_info;
  if (partitions == nullptr || takes_any_row(*partitions)) return 0;
  uint32 number = 0;
  return partitions->get_partition_id(partitions, &number, &partitions->err_value);
}

std::optional<std::size_t> partition_of(TABLE& table) {
  uint32 number = 0;
  if (table.part_info->get_partition_id(table.part_info, &number, &table.part_info->err_value) != 0)
    return std::nullopt;
  return number;
}

std::optional<std::vector<bool>> named_partitions(const Alter_info& statement, const TABLE& table) {
  const bool all = (statement.partition_flags & ALTER_PARTITION_ALL) != 0;
  std::vector<bool> named;
  const auto partitions = items_of(table.part_info->partitions);
  for (const char& name : items_of(statement.partition_names)) {
    if (std::ranges::any_of(partitions, [&](const partition_element& p) { return has_name(p, &name); })) continue;
    const bool truncates = (statement.partition_flags & ALTER_PARTITION_TRUNCATE) != 0;
    my_error(truncates ? ER_UNKNOWN_PARTITION : ER_PARTITION_DOES_NOT_EXIST, MYF(0), &name, table.s->table_name.str);
    return std::nullopt;
  }
  const auto is_named = [&](const partition_element& p) { return is_named_in(statement, p); };
  if (std::ranges::count_if(partitions, is_named) != statement.partition_names.elements) {
    if ((statement.partition_flags & ALTER_PARTITION_TRUNCATE) != 0) {
      my_error(ER_WRONG_PARTITION_NAME, MYF(0));
      return std::nullopt;
    }
    warn_as_unportable(table.in_use, "the statement names a partition twice");
  }
  for (const partition_element& p : partitions)
    named.insert(named.end(), std::max(p.subpartitions.elements, 1u), all || is_named_in(statement, p));
  return named;
}

bool moves_partitions(const Alter_info& statement) {
  constexpr ulong kMovesRows = ALTER_PARTITION_ADD | ALTER_PARTITION_DROP | ALTER_PARTITION_COALESCE |
                               ALTER_PARTITION_REORGANIZE | ALTER_PARTITION_CONVERT_IN | ALTER_PARTITION_CONVERT_OUT;
  return (statement.partition_flags & kMovesRows) != 0;
}

bool keeps_all_rows(const Alter_info& statement, const partition_info* after) {
  if (after == nullptr || takes_any_row(*after)) return true;
  // MariaDB lets a reorganisation of ranges only extend them.
  const ulong harmless = ALTER_PARTITION_ADD | (after->part_type == RANGE_PARTITION ? ALTER_PARTITION_REORGANIZE : 0);
  return (statement.partition_flags & ~harmless) == 0;
}

bool sets_invalid_function(const Alter_info& statement, const partition_info* after) {
  if (after == nullptr || (statement.partition_flags & ALTER_PARTITION_INFO) == 0) return false;
  const auto is_invalid = [](Item* function) {
    return function != nullptr && function->walk(&Item::check_valid_arguments_processor, false, nullptr);
  };
  return is_invalid(after->part_expr) || is_invalid(after->subpart_expr);
}

bool splits_default_partition(const Alter_info& statement, const TABLE& old) {
  constexpr ulong kGivesValues = ALTER_PARTITION_ADD | ALTER_PARTITION_REORGANIZE | ALTER_PARTITION_CONVERT_IN;
  if ((statement.partition_flags & kGivesValues) == 0) return false;
  if (old.part_info == nullptr || !old.part_info->has_default_partititon()) return false;
  return !is_named_in(statement, items_of(old.part_info->partitions).at(old.part_info->default_partition_id));
}

Failure check_default_keeps_rows(const Alter_info& statement, TABLE& old, TABLE& altered) {
  if (!splits_default_partition(statement, old)) return {};
  const Strictness quiet(old.in_use, Strictness::silent);
  RowConversion conversion(altered, statement);
  return TableRows(old, TableName::of_path(old.s->normalized_path.str)).read([&](std::uint64_t) -> Result<bool> {
    compute_virtual_columns(old);
    if (!is_in_default_partition(old)) return true;
    conversion.convert();
    if (is_in_default_partition(altered)) return true;
    return Failure{Error::not_supported,
                   "the DEFAULT partition has rows with the new values; to move them, name it in REORGANIZE PARTITION"};
  });
}

// The conditions include all under which MariaDB would skip its question, because a later one must get the truth.
void prevent_unasked_copy(const TABLE& table, HA_CREATE_INFO& options) {
  constexpr ulong kChangesList =
      ALTER_PARTITION_ADD | ALTER_PARTITION_DROP | ALTER_PARTITION_COALESCE | ALTER_PARTITION_REORGANIZE;
  THD* thd = table.in_use;
  Alter_info& statement = *options.alter_info;
  const ulong change = statement.partition_flags & (kChangesList | ALTER_PARTITION_INFO | ALTER_PARTITION_REMOVE);
  const bool orders = (statement.flags & ALTER_ORDER) != 0;
  if (change == 0 && !orders) return;
  if (session_prefers_copies(*thd) || (statement.flags & ALTER_KEYS_ONOFF) != 0) return;
  if (options.db_type != table.s->db_type()) return;
  const partition_info* wanted = change == ALTER_PARTITION_INFO ? thd->lex->part_info : nullptr;
  const bool is_by_key = wanted != nullptr && wanted->part_type == HASH_PARTITION && wanted->list_of_part_fields;
  if (orders || (!is_by_key && change != ALTER_PARTITION_REMOVE)) {  // MariaDB judges their clauses, as for InnoDB
    if (statement.requested_lock == Alter_info::ALTER_TABLE_LOCK_NONE) return;
    if (statement.algorithm(thd) == Alter_info::ALTER_TABLE_ALGORITHM_INPLACE) return;
    if (statement.algorithm(thd) != Alter_info::ALTER_TABLE_ALGORITHM_DEFAULT && (change & kChangesList) == 0) return;
  }
  statement.flags = (statement.flags & ~ALTER_ORDER) | ALTER_PARTITIONED;  // or MariaDB would see nothing to do
  notes_of(thd).claims_auto_partitioning = change != 0;
}

uint partition_abilities() {
  Statement* statement = Statement::existing(current_thd);
  const bool claims = statement != nullptr && std::exchange(statement->notes().claims_auto_partitioning, false);
  return HA_CAN_PARTITION | HA_CAN_PARTITION_UNIQUE | (claims ? HA_USE_AUTO_PARTITION : 0);
}

}  // namespace ndb::mariadb
