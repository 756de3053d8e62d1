#include "partitions.h"

namespace ndb::mariadb {
namespace {

thread_local query_id_t repartitioning_query = 0;

bool takes_any_row(const partition_info& partitions) {
  return partitions.part_type == HASH_PARTITION || (partitions.defined_max_value && !partitions.column_list);
}

}  // namespace

void apply_partitions(partition_info& partitions, meta::Table* t) {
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

bool keeps_all_rows(const Alter_info& statement, const partition_info* after) {
  if (after == nullptr || takes_any_row(*after)) return true;
  // MariaDB lets a reorganisation of ranges only extend them.
  const ulong harmless = ALTER_PARTITION_ADD | (after->part_type == RANGE_PARTITION ? ALTER_PARTITION_REORGANIZE : 0);
  return (statement.partition_flags & ~harmless) == 0;
}

void note_repartitioned(const THD* thd) { repartitioning_query = thd->query_id; }
bool is_repartitioned(const THD* thd) { return repartitioning_query != 0 && repartitioning_query == thd->query_id; }

}  // namespace ndb::mariadb
