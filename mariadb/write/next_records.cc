#include "next_records.h"

#include "ha_ndb.h"
#include "plan.h"

namespace ndb::mariadb {
namespace {

std::string position_in(TABLE& table) {
  table.file->position(table.record[0]);
  return std::string(view_of(table.file->ref, table.file->ref_length));
}

// A table function passes for an internal table, too, but computes its rows as it goes.
bool stores_intermediate_result(const TABLE& table) {
  if (table.s->tmp_table != INTERNAL_TMP_TABLE) return false;
  return table.file->ht->db_type == DB_TYPE_HEAP || table.file->ht->db_type == DB_TYPE_ARIA;
}

// A table in memory cannot note its position, so the scan returns there from the start.
bool preview_scan(TABLE& table, const std::function<bool()>& each) {
  ::handler& file = *table.file;
  uchar* record = table.record[0];
  const bool is_in_memory = table.s->db_type() == heap_hton;
  const std::string present = position_in(table);
  if (!is_in_memory && file.remember_rnd_pos() != 0) return true;
  while (file.ha_rnd_next(record) == 0 && each()) {
  }
  if (!is_in_memory) return file.restart_rnd_next(record) == 0 && position_in(table) == present;
  for (int error = file.ha_rnd_init(true); error == 0 && (error = file.ha_rnd_next(record)) == 0;) {
    if (position_in(table) == present) return true;
  }
  return false;
}

// The column that supplies the whole key, straight from a scan of a recursion's rows in memory; or null.
Field* key_from_recursion(const JOIN_TAB& tab) {
  constexpr ha_rows kRowsMax = 65536;  // each preview scans them from the start
  if (tab.ref.key_parts != 1 || tab.cache != nullptr) return nullptr;
  Item* item = tab.ref.items[0]->real_item();
  if (item->type() != Item::FIELD_ITEM || item->cmp_type() != INT_RESULT) return nullptr;
  Field* field = static_cast<Item_field*>(item)->field;
  TABLE& table = *field->table;
  if (!stores_intermediate_result(table) || table.s->db_type() != heap_hton) return nullptr;
  if (table.pos_in_table_list == nullptr || !table.pos_in_table_list->is_with_table_recursive_reference())
    return nullptr;
  const JOIN_TAB* source = table.reginfo.join_tab;
  if (source != tab.join->join_tab + tab.join->const_tables || source + 1 != &tab) return nullptr;
  if (table.file->inited != ::handler::RND || source->read_record.read_record_func != rr_sequential) return nullptr;
  if (table.status != 0 || table.null_row) return nullptr;
  table.file->info(HA_STATUS_VARIABLE);
  return table.file->stats.records <= kRowsMax ? field : nullptr;
}

}  // namespace

bool preview_recursion(const JOIN_TAB& tab, const std::function<bool(longlong)>& each) {
  if (tab.join->thd->lex->limit_rows_examined != nullptr) return true;  // it would count the preview
  Field* key = key_from_recursion(tab);
  if (key == nullptr) return true;
  return preview_scan(*key->table, [&] { return key->is_null() || each(key->val_int()); });
}

void preview_sorted(READ_RECORD& rows, const std::function<bool()>& each) {
  const std::string record(view_of(rows.record(), rows.table->s->reclength));
  SCOPE_VALUE(rows.unpack_counter, rows.unpack_counter);
  SCOPE_VALUE(rows.cache_pos, rows.cache_pos);
  IO_CACHE* file = my_b_inited(&rows.sort_info->io_cache) ? &rows.sort_info->io_cache : nullptr;
  const my_off_t position = file != nullptr ? my_b_tell(file) : 0;
  while (rows.read_record() == 0 && each()) {
  }
  if (file != nullptr) my_b_seek(file, position);
  std::ranges::copy(record, rows.record());
}

bool preview_records(std::span<Field* const> columns, const std::function<bool()>& each) {
  if (columns.empty()) return true;
  TABLE& table = *columns.front()->table;
  const auto is_elsewhere = [&](const Field* f) { return f->table != &table || (f->flags & BLOB_FLAG) != 0; };
  if (std::ranges::any_of(columns, is_elsewhere) || table.const_table || table.null_row) return true;
  if (auto* own = dynamic_cast<ha_ndb*>(table.file); own != nullptr && own->read_ahead() != nullptr)
    return own->read_ahead()->preview_columns(columns, each), true;
  const JOIN_TAB* tab = table.reginfo.join_tab;
  READ_RECORD* sorted = sorted_rows(table);
  const bool is_at_hand =
      stores_intermediate_result(table) || (sorted != nullptr && sorted->sort_info->using_addon_fields());
  if (!is_at_hand || table.s->blob_fields != 0 || tab == nullptr || (sorted == nullptr && table.status != 0) ||
      (tab->aggr == nullptr && tab->join->table_count != 1))  // a join buffer may have supplied the record
    return true;
  SCOPE_VALUE(table.status, table.status);
  if (sorted != nullptr) return preview_sorted(*sorted, each), true;
  const bool scans = table.file->inited == ::handler::RND && tab->read_record.read_record_func == rr_sequential;
  return !scans || preview_scan(table, each);
}

}  // namespace ndb::mariadb
