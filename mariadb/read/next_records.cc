#include "next_records.h"

#include "plan.h"
#include "read_ahead.h"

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

// MariaDB copies each row of a materialised subquery to the columns of the subquery's own tables.
void copy_to_subquery(const READ_RECORD& rows) {
  for (Copy_field* copy = rows.copy_field; copy != rows.copy_field_end; copy++) copy->do_copy(copy);
}

bool is_scanning(const JOIN_TAB& tab) {
  const READ_RECORD& rows = tab.read_record;
  const auto read = rows.copy_field != nullptr ? rows.read_record_func_and_unpack_calls : rows.read_record_func;
  return tab.table->file->inited == ::handler::RND && read == rr_sequential && tab.table->status == 0;
}

// The records of a join's earlier tables then come from the buffer.
bool precedes_join_buffer(const JOIN_TAB& tab) {
  const JOIN_TAB* end = tab.bush_root_tab != nullptr ? tab.bush_root_tab->bush_children->end
                                                     : tab.join->join_tab + tab.join->top_join_tab_count;
  return &tab < end && std::any_of(&tab + 1, end, [](const JOIN_TAB& later) { return later.cache != nullptr; });
}

// A table in memory cannot note its position, so the scan returns there from the start.
bool return_to(TABLE& table, const std::string& position) {
  ::handler& file = *table.file;
  uchar* record = table.record[0];
  if (table.s->db_type() != heap_hton) return file.restart_rnd_next(record) == 0 && position_in(table) == position;
  for (int error = file.ha_rnd_init(true); error == 0 && (error = file.ha_rnd_next(record)) == 0;) {
    if (position_in(table) == position) return true;
  }
  return false;
}

bool preview_scan(const JOIN_TAB& tab, const std::function<bool()>& each) {
  TABLE& table = *tab.table;
  const std::string present = position_in(table);
  if (table.s->db_type() != heap_hton && table.file->remember_rnd_pos() != 0) return true;
  while (table.file->ha_rnd_next(table.record[0]) == 0) {
    copy_to_subquery(tab.read_record);
    if (!each()) break;
  }
  if (!return_to(table, present)) return false;
  copy_to_subquery(tab.read_record);
  return true;
}

// Of a table that is not the cluster's.
bool preview_stored_rows(JOIN_TAB& tab, const std::function<bool()>& each) {
  TABLE& table = *tab.table;
  if (table.in_use->lex->limit_rows_examined != nullptr) return true;  // it would count the preview
  if (table.s->blob_fields != 0 || table.null_row || precedes_join_buffer(tab)) return true;
  if (READ_RECORD* sorted = sorted_rows(table)) {
    if (stores_intermediate_result(table) || sorted->sort_info->using_addon_fields()) preview_sorted(*sorted, each);
    return true;
  }
  return !stores_intermediate_result(table) || !is_scanning(tab) || preview_scan(tab, each);
}

// The step of the plan whose rows supply the values of a table's columns.
struct Supplier {
  TABLE* table = nullptr;
  JOIN_TAB* tab = nullptr;  // null: an UPDATE or DELETE of one table reads it

  static Supplier of(TABLE& table) {
    JOIN_TAB* tab = table.reginfo.join_tab;
    JOIN_TAB* materialised = tab != nullptr ? tab->bush_root_tab : nullptr;
    if (materialised != nullptr && is_scanning(*materialised)) return {materialised->table, materialised};
    return {&table, tab};
  }
  // The later one changes its row more often.
  std::tuple<int, const JOIN_TAB*, const JOIN_TAB*> place() const {
    if (tab == nullptr) return {-1, nullptr, nullptr};
    return {tab->join->select_lex->nest_level, tab->bush_root_tab != nullptr ? tab->bush_root_tab : tab, tab};
  }
};

// The columns of the cluster's tables. Their previews show images, and fill no record.
class ImageColumns {
 public:
  void add(Field& field) {
    const ReadAhead* table = ReadAhead::of(*field.table);
    if (table != nullptr) columns_.push_back({table, table->binding().bound(field)});
  }
  // False: one of the values is not at hand.
  bool fill_records() { return std::ranges::all_of(columns_, &Column::fill_record); }

 private:
  struct Column {
    const ReadAhead* table;
    const Binding::BoundField* bound;  // null: it is virtual
    std::string scratch{};

    bool fill_record() {
      if (table->previewed().empty()) return true;
      if (bound == nullptr) return false;
      const store::Value value = table->binding().table().shape().get(table->previewed(), bound->column);
      Field& field = *bound->field;
      field.table->null_row = false;
      value.is_null() ? field.set_null() : field.set_notnull();
      return value.is_null() || (!value.reference && bound->codec.write(value, field.ptr, &scratch));
    }
  };
  std::vector<Column> columns_;
};

}  // namespace

SavedRecords::~SavedRecords() {
  for (const Saved& saved : saved_) {
    std::ranges::copy(saved.record, saved.table->record[0]);
    saved.table->status = saved.status;
    saved.table->null_row = saved.is_null_row;
  }
}

void SavedRecords::add(TABLE& table) {
  if (std::ranges::contains(saved_, &table, &Saved::table)) return;
  saved_.push_back({&table, std::string(view_of(table.record[0], table.s->reclength)), table.status, table.null_row});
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
  Supplier innermost;
  SavedRecords saved;
  ImageColumns images;
  for (Field* column : columns) {
    if (column->table->const_table) continue;
    const Supplier supplier = Supplier::of(*column->table);
    if (innermost.table == nullptr || innermost.place() < supplier.place()) innermost = supplier;
    saved.add(*column->table);
    saved.add(*supplier.table);
    images.add(*column);
  }
  if (innermost.table == nullptr) return true;
  const auto show = [&] { return !images.fill_records() || each(); };
  if (ReadAhead* table = ReadAhead::of(*innermost.table)) return table->preview(show);
  return innermost.tab == nullptr || preview_stored_rows(*innermost.tab, show);
}

}  // namespace ndb::mariadb
