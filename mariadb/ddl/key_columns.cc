#include "key_columns.h"

#include "conversions.h"

namespace ndb::mariadb {
namespace {

struct KeyColumn {
  const Create_field* given = nullptr;  // null: it is dropped
  std::size_t number = 0;               // in the new table
  bool is_named_elsewhere = false;      // by the key of another table

  bool is_renamed() const {
    return given != nullptr && !same_identifier(given->field_name.str, given->field->field_name.str);
  }
  bool has_new_type() const {
    if (given == nullptr) return false;
    Create_field plain = *given;
    plain.flags &= ~uint{AUTO_INCREMENT_FLAG};
    return !plain.field->is_equal(plain);
  }
};

std::vector<KeyColumn> key_columns(TABLE& old, const Alter_info& statement) {
  const auto fields = items_of(statement.create_list);
  std::vector<KeyColumn> columns;
  const auto add = [&](const LEX_CSTRING& name, bool is_named_elsewhere) {
    KeyColumn& column = columns.emplace_back();
    for (std::size_t i = 0; i < fields.size(); i++) {
      const Create_field& given = fields[i];
      if (given.field != nullptr && same_identifier(given.field->field_name.str, name.str))
        column = {&given, i, is_named_elsewhere};
    }
  };
  List<FOREIGN_KEY_INFO> own, of_children;
  old.file->get_foreign_key_list(old.in_use, &own);
  old.file->get_parent_foreign_key_list(old.in_use, &of_children);
  for (const FOREIGN_KEY_INFO& key : items_of(own)) {
    for (const LEX_CSTRING& name : items_of(key.foreign_fields)) add(name, false);
  }
  for (const FOREIGN_KEY_INFO& key : items_of(of_children)) {
    const bool is_own = view_of(*key.foreign_db) == view_of(*key.referenced_db) &&
                        view_of(*key.foreign_table) == view_of(*key.referenced_table);
    for (const LEX_CSTRING& name : items_of(key.referenced_fields)) add(name, !is_own);
  }
  return columns;
}

// A rounded number or another collation could part a child from its parent.
bool keeps_values(const THD* thd, const Field& old, const Field& field) {
  if (field.vcol_info != nullptr || field.charset() != old.charset() || field.decimals() < old.decimals()) return false;
  const Conversion conversion = conversion_of(old, field, thd->variables.sql_mode);
  if (conversion == Conversion::needs_copy) return false;
  const bool loses_null = old.real_maybe_null() && !field.real_maybe_null();
  if (loses_null && (field.type() == MYSQL_TYPE_TIMESTAMP || field.unireg_check == Field::NEXT_NUMBER)) return false;
  return thd->is_strict_mode() || (conversion != Conversion::may_refuse && !loses_null);
}

}  // namespace

schema::AlterFacts::KeyColumns examine_key_columns(TABLE& old, const TABLE& altered, const Alter_info& statement) {
  using enum schema::AlterFacts::KeyColumns;
  const std::vector<KeyColumn> columns = key_columns(old, statement);
  if (std::ranges::any_of(columns, &KeyColumn::has_new_type)) {
    warn_as_unportable(old.in_use, "the statement changes the type of a foreign key's column");
  } else if (std::ranges::none_of(columns, &KeyColumn::is_renamed)) {
    return untouched;
  }
  for (const KeyColumn& column : columns) {
    if (column.given == nullptr || (column.is_named_elsewhere && column.is_renamed())) return may_lose_values;
    if (!keeps_values(old.in_use, *column.given->field, *altered.field[column.number])) return may_lose_values;
  }
  return keep_values;
}

}  // namespace ndb::mariadb
