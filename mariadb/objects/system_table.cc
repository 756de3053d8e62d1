#include "system_table.h"

#include <transaction.h>

#include "local_objects.h"
#include "os/files.h"

namespace ndb::mariadb {
namespace {

constexpr uint kKeyColumns = 3;

SystemRow row_in(const TABLE& table, uint columns = UINT_MAX) {
  SystemRow row;
  String buffer;
  for (Field* field : std::span(table.field, std::min(columns, table.s->fields))) {
    if (const String* text = field->is_null() ? nullptr : field->val_str(&buffer))
      row.emplace(view_of(field->field_name), std::string_view(text->ptr(), text->length()));
  }
  return row;
}

int for_each_row(TABLE& table, const std::function<int()>& visit) {
  int status = table.file->ha_rnd_init(true);
  if (status != 0) return status;
  while ((status = table.file->ha_rnd_next(table.record[0])) == 0 && (status = visit()) == 0) {
  }
  table.file->ha_rnd_end();
  return status == HA_ERR_END_OF_FILE ? 0 : status;
}

int put_into(TABLE& table, const SystemRow& row) {
  restore_record(&table, s->default_values);
  for (Field* field : std::span(table.field, table.s->fields)) {
    const auto value = row.find(std::string(view_of(field->field_name)));
    if (value == row.end()) continue;
    field->set_notnull();
    field->store(value->second.data(), value->second.size(), field->charset());
  }
  uchar key[MAX_KEY_LENGTH];
  key_copy(key, table.record[0], table.key_info, 0);
  if (table.file->ha_index_read_idx_map(table.record[1], 0, key, HA_WHOLE_KEY, HA_READ_KEY_EXACT) != 0)
    return table.file->ha_write_row(table.record[0]);
  const int status = table.file->ha_update_row(table.record[1], table.record[0]);
  return status == HA_ERR_RECORD_IS_THE_SAME ? 0 : status;
}

}  // namespace

std::string state_of_row(const SystemRow& row) {
  Writer w;
  put_row(row, w);
  return std::string(w.view());
}

SystemRow row_in_state(Bytes state) {
  Reader r(state);
  return take_row(r);
}

Failure SystemTable::with_table(thr_lock_type lock, const std::function<int(TABLE&)>& work) {
  const LEX_CSTRING name{name_, std::strlen(name_)};
  TABLE_LIST list;
  list.init_one_table(&MYSQL_SCHEMA_NAME, &name, nullptr, lock);
  list.open_type = OT_BASE_ONLY;
  SCOPE_EXIT([&] {
    trans_commit_stmt(thd_);
    close_mysql_tables(thd_);
  });
  if (open_and_lock_tables(thd_, &list, false, MYSQL_LOCK_IGNORE_GLOBAL_READ_ONLY)) return error_of(thd_);
  list.table->use_all_columns();
  const int status = work(*list.table);
  if (status != 0) list.table->file->print_error(status, MYF(0));
  return status != 0 ? error_of(thd_) : Failure{};
}

Result<std::vector<SystemRow>> SystemTable::read(const std::function<bool(const SystemRow&)>& keeps) {
  std::vector<SystemRow> rows;
  if (!os::exists(path_of("mysql", name_, reg_ext))) return rows;  // a server can run without its system tables
  const Failure failure = with_table(TL_READ, [&](TABLE& table) {
    return for_each_row(table, [&] {
      if (!keeps || keeps(row_in(table, kKeyColumns))) rows.push_back(row_in(table));
      return 0;
    });
  });
  return failure ? Result<std::vector<SystemRow>>(failure) : std::move(rows);
}

Failure SystemTable::replace(const std::function<bool(const SystemRow&)>& goes, const std::vector<SystemRow>& rows) {
  return with_table(TL_WRITE, [&](TABLE& table) {
    int status =
        for_each_row(table, [&] { return goes(row_in(table)) ? table.file->ha_delete_row(table.record[0]) : 0; });
    for (auto row = rows.begin(); status == 0 && row != rows.end(); ++row) status = put_into(table, *row);
    return status;
  });
}

}  // namespace ndb::mariadb
