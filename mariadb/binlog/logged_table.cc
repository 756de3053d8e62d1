#include "logged_table.h"

#include "base/hash.h"
#include "discovery.h"
#include "local_objects.h"
#include "row_conversion.h"
#include "server_image.h"

namespace ndb::mariadb {

// The feed has no event for an index that becomes ready.
LoggedTable::LoggedTable(THD* thd, const meta::Table& t)
    : definition_(t), name_(TableName::of(t)), path_(path_of(name_.database, name_.table, "")) {
  for (meta::OrderedIndex& index : definition_.ordered) index.ready = true;
  name_share(thd, &share_, name_.database.c_str(), name_.table.c_str(), path_.c_str());
}

LoggedTable::~LoggedTable() {
  if (is_open_) closefrm(&form_);
  free_table_share(&share_);
}

Result<std::unique_ptr<LoggedTable>> LoggedTable::open(THD* thd, const meta::Table& t) {
  std::unique_ptr<LoggedTable> table(new LoggedTable(thd, t));
  if (table->open_form(thd)) return table;
  const char* cause = thd->is_error() ? thd->get_stmt_da()->message() : "it does not fit the cluster's";
  return Failure{Error::feed_gap, fmt::format("the server cannot read the definition of '{}': {}", t.name, cause)};
}

bool LoggedTable::open_form(THD* thd) {
  const ServerImage image = current_image(definition_);
  if (define_share(thd, &share_, definition_, image.frm) != 0) {
    share_.db_plugin = nullptr;
    return false;
  }
  is_open_ = open_table_from_share(thd, &share_, &share_.table_name, 0, EXTRA_RECORD, 0, &form_, false) == OPEN_FRM_OK;
  if (!is_open_) return false;
  // Readers cache a table's columns under this number.
  share_.table_map_id = block_hash(definition_.name + image.version) % INT32_MAX + 1;
  form_.file->row_logging_has_trans = true;
  form_.column_bitmaps_set_no_signal(&form_.def_read_set, &share_.all_set);
  bitmap_set_all(form_.read_set);
  for (Field* field : std::span(form_.field, share_.fields)) {
    if (!field->stored_in_db()) continue;
    const int found = definition_.column(view_of(field->field_name));
    if (found < 0 || !form_of(*field)) return false;
    const auto column = static_cast<std::uint16_t>(found);
    fields_.push_back({field, FieldCodec(*field, definition_.columns[column]), column});
  }
  return true;
}

Failure LoggedTable::decode(const store::RowShape& shape, Bytes image, binlog::LongValues& values) {
  restore_record(&form_, s->default_values);
  bitmap_set_all(form_.read_set);
  for (StoredField& f : fields_) {
    store::Value value = shape.get(image, f.column);
    if (value.is_null()) {
      f.field->set_null();
      continue;
    }
    if (value.reference) {
      const Result<bool> found = values.read(definition_.side, value, &f.scratch);
      if (!found) return found.failure();
      if (!*found) {
        bitmap_clear_bit(form_.read_set, f.field->field_index);
        continue;
      }
      value = store::Value::of_bytes(f.scratch);
    }
    f.field->set_notnull();
    if (f.codec.write(value, f.field->ptr, &f.scratch)) continue;
    return {Error::feed_gap, fmt::format("column '{}' of table '{}' has a value that MariaDB cannot hold",
                                         f.field->field_name.str, definition_.name)};
  }
  if (form_.vfield == nullptr) return {};
  const bool is_whole = bitmap_is_set_all(form_.read_set);
  for (Field** field = form_.vfield; !is_whole && *field != nullptr; field++) {
    if (!(*field)->stored_in_db()) bitmap_clear_bit(form_.read_set, (*field)->field_index);
  }
  SCOPE_VALUE(form_.in_use->variables.time_zone, global_system_variables.time_zone);
  Dummy_error_handler quiet;
  form_.in_use->push_internal_handler(&quiet);
  compute_virtual_columns(form_);
  form_.in_use->pop_internal_handler();
  return {};
}

void LoggedTable::free_long_values() {
  for (StoredField& f : fields_) {
    if (f.scratch.capacity() > limits::kRowBytesMax) std::string().swap(f.scratch);
  }
}

}  // namespace ndb::mariadb
