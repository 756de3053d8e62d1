#include "table_facts.h"

#include <myisampack.h>

#include <numeric>

#include "client/inspection.h"
#include "connections.h"
#include "partitions.h"
#include "statement.h"
#include "table_locks.h"

namespace ndb::mariadb {
namespace {

TableSizes ask_for_sizes() {
  if (!connections().in_contact()) return {};
  const auto cluster = connections().get();
  if (!cluster) return {};
  const auto answers = client::inspect_sizes(**cluster);
  if (!answers || !answers->silent.empty()) return {};
  TableSizes sizes;
  for (const auto& item : answers->items) {
    const wire::FragmentSize& fragment = item.value;
    TableSize& size = sizes[+fragment.table];
    size.rows += fragment.rows;
    size.data_bytes += fragment.row_bytes;
    size.index_bytes += fragment.index_bytes;
    size.next_number = std::max(size.next_number, +fragment.next_number);
    size.written_s = std::max(size.written_s, +fragment.written_s);
  }
  return sizes;
}

TableSizes& sizes_of_statement(THD* thd) {
  std::optional<TableSizes>& sizes = notes_of(thd).sizes;
  return sizes ? *sizes : sizes.emplace(ask_for_sizes());
}

// True: it has seen all rows.
bool count_into_partitions(Binding& binding, std::vector<ha_rows>* counts) {
  constexpr ha_rows kRowsCountedMax = 100'000;
  TABLE& form = binding.form();
  if (!connections().in_contact() || is_write_locked(binding.table().definition())) return false;
  const auto cluster = connections().get();
  if (!cluster) return false;
  for (Field** f = form.part_info->full_part_field_array; f != nullptr && *f != nullptr; f++) {
    if (!is_stored(**f)) return false;
  }
  SCOPE_VALUE(form.read_set, &form.part_info->full_part_field_set);
  const client::ScanOptions options{.stable = false, .columns = binding.columns_of(binding.read_fields(MAX_KEY))};
  auto scan = (*cluster)->scan(binding.table(), options);
  if (!scan) return false;
  handler::Transaction reader;
  reader.attach(**cluster);
  Bytes image;
  for (ha_rows rows = 0; rows <= kRowsCountedMax; rows++) {
    const Result<bool> more = scan->next(&image);
    if (!more) return false;
    if (!*more) return true;
    if (binding.decode(image, {form.record[0]}, reader)) return false;
    if (const auto partition = partition_of(form)) counts->at(*partition)++;
  }
  return false;
}

}  // namespace

std::optional<TableSize> size_of(THD* thd, const meta::Table& table) {
  TableSizes& sizes = sizes_of_statement(thd);
  if (!sizes.contains(table.id)) return std::nullopt;
  TableSize size = sizes[table.id];
  for (const TableId id : table.hidden()) {
    if (std::ranges::count(table.copies, id) != 0) continue;
    const TableSize& hidden = sizes[id];
    (id == table.side ? size.data_bytes : size.index_bytes) += hidden.data_bytes + hidden.index_bytes;
  }
  std::uint64_t next = sizes[table.side].next_number;
  if (next == 0 && size.rows == 0) next = 1;
  if (next != 0 && next != wire::FragmentSize::kUnknown) size.next_number = std::max(next, table.first_number);
  return size;
}

// The version of a definition is a UUID of version 1, which counts tenths of microseconds since 1582.
time_t creation_time(const KnownTable& table) {
  constexpr std::uint64_t kTicksInSecond = 10'000'000, kSecondsUntil1970 = 12'219'292'800;
  if (table.frm.empty()) return 0;
  const auto* uuid = reinterpret_cast<const uchar*>(table.version.data());
  const std::uint64_t low = mi_uint4korr(uuid), middle = mi_uint2korr(uuid + 4), high = mi_uint2korr(uuid + 6);
  if (high >> 12 != 1) return 0;
  return static_cast<time_t>(((high & 0xfff) << 48 | middle << 32 | low) / kTicksInSecond - kSecondsUntil1970);
}

std::vector<ha_rows> rows_of_partitions(Binding& binding, ha_rows table_rows) {
  partition_info* partitions = binding.form().part_info;
  if (partitions == nullptr) return {table_rows};
  std::vector<ha_rows> counts(partitions->get_tot_partitions());
  if (table_rows == 0 || count_into_partitions(binding, &counts)) return counts;
  const ha_rows counted = std::accumulate(counts.begin(), counts.end(), ha_rows{0});
  for (ha_rows& rows : counts)
    rows = std::max<ha_rows>(counted == 0 ? table_rows / counts.size() : rows * table_rows / counted, 1);
  return counts;
}

}  // namespace ndb::mariadb
