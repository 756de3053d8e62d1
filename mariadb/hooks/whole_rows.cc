#include "whole_rows.h"

#include <sql_select.h>
#include <sql_show.h>

namespace ndb::mariadb {
namespace {

void copy_named_columns(const TABLE& whole, TABLE& result) {
  for (uint i = 0; i < result.s->fields; i++) {
    Field *from = whole.field[i], *to = result.field[i];
    if (to->pack_length() == 0) continue;
    if (from->is_null()) {
      to->set_null();
    } else {
      to->set_notnull();
      to->store_field(from);
    }
  }
}

// Null: it has failed.
TABLE* filled_with_all_columns(THD* thd, TABLE_LIST& list, const std::function<int()>& fill) {
  SCOPE_VALUE(list.schema_table_reformed, true);
  SCOPE_VALUE(list.schema_table_param, static_cast<TMP_TABLE_PARAM*>(nullptr));
  TABLE* whole = create_schema_table(thd, &list);
  if (whole == nullptr) return nullptr;
  SCOPE_VALUE(list.table, whole);
  whole->pos_in_table_list = &list;
  const int status = fill();
  whole->pos_in_table_list = nullptr;  // free_tmp_table() would take the result off that list
  if (status == 0) return whole;
  free_tmp_table(thd, whole);
  return nullptr;
}

}  // namespace

int edit_whole_rows(THD* thd, TABLE_LIST& list, const std::function<int()>& fill,
                    const std::function<bool(TABLE&)>& edit) {
  TABLE* whole = filled_with_all_columns(thd, list, fill);
  if (whole == nullptr) return 1;
  SCOPE_EXIT([&] { free_tmp_table(thd, whole); });
  if (whole->file->ha_rnd_init_with_error(true) != 0) return 1;
  int status = 0;
  while ((status = whole->file->ha_rnd_next(whole->record[0])) == 0) {
    if (!edit(*whole)) continue;
    copy_named_columns(*whole, *list.table);
    if (schema_table_store_record(thd, list.table)) break;
  }
  whole->file->ha_rnd_end();
  if (status == HA_ERR_END_OF_FILE) return 0;
  if (status != 0) whole->file->print_error(status, MYF(0));
  return 1;
}

}  // namespace ndb::mariadb
