#include "innodb_route.h"

#include <set>

#include "alter_facts.h"

namespace ndb::mariadb {
namespace {

constexpr alter_table_operations kPlainIndexChanges =
    ALTER_ADD_NON_UNIQUE_NON_PRIM_INDEX | ALTER_DROP_NON_UNIQUE_NON_PRIM_INDEX | ALTER_INDEX_ORDER;
constexpr alter_table_operations kVirtualColumnChanges =
    ALTER_ADD_VIRTUAL_COLUMN | ALTER_DROP_VIRTUAL_COLUMN | ALTER_VIRTUAL_COLUMN_ORDER;
constexpr alter_table_operations kRebuildsOfInnodb =
    ALTER_ADD_PK_INDEX | ALTER_DROP_PK_INDEX | ALTER_COLUMN_NULLABLE | ALTER_COLUMN_NOT_NULLABLE |
    ALTER_ADD_STORED_BASE_COLUMN | ALTER_STORED_COLUMN_ORDER | ALTER_DROP_STORED_COLUMN | ALTER_RECREATE_TABLE;
constexpr alter_table_operations kInPlaceInInnodb =
    kPlainIndexChanges | kVirtualColumnChanges | kRebuildsOfInnodb | ALTER_OPTIONS | ALTER_ADD_UNIQUE_INDEX |
    ALTER_DROP_UNIQUE_INDEX | ALTER_RENAME_INDEX | ALTER_CHANGE_INDEX_COMMENT | ALTER_INDEX_IGNORABILITY |
    ALTER_COLUMN_INDEX_LENGTH | ALTER_COLUMN_NAME | ALTER_COLUMN_DEFAULT | ALTER_COLUMN_COLUMN_FORMAT |
    ALTER_COLUMN_STORAGE_TYPE | ALTER_COLUMN_TYPE_CHANGE_BY_ENGINE | ALTER_VIRTUAL_GCOL_EXPR | ALTER_CONVERT_TO |
    ALTER_ADD_FOREIGN_KEY | ALTER_DROP_FOREIGN_KEY | ALTER_DROP_CHECK_CONSTRAINT | ALTER_PARTITIONED | ALTER_RENAME;

bool has_indexed_prefix(const Field& field) {
  const TABLE& table = *field.table;
  for (const KEY& key : std::span(table.key_info, table.s->keys)) {
    for (const KEY_PART_INFO& part : std::span(key.key_part, key.user_defined_key_parts)) {
      if (part.fieldnr == field.field_index + 1 && part.length != field.field_length) return true;
    }
  }
  return false;
}

bool innodb_keeps_text(const Field& old, CHARSET_INFO* collation) {
  if (old.charset() == collation) return true;
  const Charset before(old.charset());
  if (!before.encoding_allows_reinterpret_as(collation)) return false;
  if (before.eq_collation_specific_names(collation)) return !has_indexed_prefix(old);
  return (old.flags & ((old.flags & BLOB_FLAG) != 0 ? PART_KEY_FLAG : PRI_KEY_FLAG)) == 0;
}

// As ha_innobase::can_convert_nocopy() says.
bool innodb_converts_in_place(const Field& old, const Field& field) {
  constexpr std::uint32_t kAlwaysShortBytes = 127, kShortBytesMax = 255;  // the length of such a value has one byte
  if (old.vcol_info != nullptr || field.vcol_info != nullptr) return false;
  if (old.type_handler() != field.type_handler() || old.compression_method() != field.compression_method())
    return false;
  if (old.type() == MYSQL_TYPE_BLOB) return innodb_keeps_text(old, field.charset());
  if (old.real_type() == MYSQL_TYPE_STRING)
    return old.char_length() == field.char_length() && innodb_keeps_text(old, field.charset());
  if (old.real_type() != MYSQL_TYPE_VARCHAR || field.char_length() < old.char_length()) return false;
  const bool has_short_length = old.field_length > kAlwaysShortBytes && old.field_length <= kShortBytesMax;
  if (has_short_length && field.field_length > kShortBytesMax) return false;
  return innodb_keeps_text(old, field.charset());
}

// MariaDB has asked this engine which types it converts by itself, and would have got another answer from InnoDB.
alter_table_operations flags_for_innodb(const TABLE& altered, const Alter_inplace_info& info) {
  alter_table_operations flags = info.handler_flags;
  if ((flags & ALTER_STORED_COLUMN_TYPE) == 0) return flags;
  Field** next = altered.field;
  for (const Create_field& given : items_of(info.alter_info->create_list)) {
    const Field& field = **next++;
    const Field* old = given.field;
    if (old == nullptr) continue;
    if ((old->vcol_info == nullptr) != (field.vcol_info == nullptr)) return flags;
    if (!old->is_equal(given) && !innodb_converts_in_place(*old, field)) return flags;
  }
  flags = (flags & ~ALTER_STORED_COLUMN_TYPE) | ALTER_COLUMN_TYPE_CHANGE_BY_ENGINE;
  if ((flags & (ALTER_COLUMN_NOT_NULLABLE | ALTER_VIRTUAL_GCOL_EXPR)) == 0) flags &= ~ALTER_COLUMN_VCOL;
  return flags;
}

bool needs_value_for_each_row(const TABLE& altered, const Alter_info& statement) {
  Field** next = altered.field;
  for (const Create_field& given : items_of(statement.create_list)) {
    const Field& field = **next++;
    if (given.field == nullptr) {
      if (has_default_for_each_row(field)) return true;
    } else if (given.field->real_maybe_null() && !field.real_maybe_null()) {
      if (field.type() == MYSQL_TYPE_TIMESTAMP) return true;
    }
  }
  return false;
}

// The old ones keep their order, and the new ones follow them.
bool keeps_order_of_virtual_columns(const Alter_info& statement) {
  std::vector<uint> places;
  for (const Create_field& given : items_of(statement.create_list)) {
    if (!given.stored_in_db()) places.push_back(given.field != nullptr ? given.field->field_index : UINT_MAX);
  }
  return std::ranges::is_sorted(places);
}

std::ptrdiff_t fulltext_indexes_of(const TABLE& table) {
  return std::ranges::count_if(std::span(table.key_info, table.s->keys), is_fulltext);
}

bool innodb_moves_columns_instantly(const TABLE& old, alter_table_operations flags) {
  if ((flags & ALTER_ADD_NON_UNIQUE_NON_PRIM_INDEX) != 0 || fulltext_indexes_of(old) != 0) return false;
  return std::ranges::none_of(std::span(old.field, old.s->fields), [](const Field* field) {
    return !field->stored_in_db() && (field->flags & PART_KEY_FLAG) != 0;
  });
}

bool innodb_copies_for_virtual_columns(const TABLE& old, const TABLE& altered, const Alter_info& statement,
                                       alter_table_operations flags) {
  if ((flags & kVirtualColumnChanges) == 0) return false;
  alter_table_operations companions = kVirtualColumnChanges | kPlainIndexChanges | ALTER_VIRTUAL_GCOL_EXPR;
  if (innodb_moves_columns_instantly(old, flags)) companions |= ALTER_DROP_STORED_COLUMN | ALTER_STORED_COLUMN_ORDER;
  if ((flags & ~companions) != 0 || altered.part_info != nullptr) return true;
  if (fulltext_indexes_of(old) == 0 && fulltext_indexes_of(altered) != 0) return true;
  return !keeps_order_of_virtual_columns(statement);
}

bool innodb_copies_for_keys(const TABLE& old, const TABLE& altered, alter_table_operations flags) {
  if (old.s->primary_key != MAX_KEY && altered.s->primary_key == MAX_KEY) return true;
  const bool tests_foreign_keys = (old.in_use->variables.option_bits & OPTION_NO_FOREIGN_KEY_CHECKS) == 0;
  if ((flags & ALTER_ADD_FOREIGN_KEY) != 0 && tests_foreign_keys) return true;
  const std::span old_keys(old.key_info, old.s->keys), keys(altered.key_info, altered.s->keys);
  if (std::ranges::any_of(old_keys, is_long_unique) || std::ranges::any_of(keys, is_long_unique)) return true;
  const auto texts = fulltext_indexes_of(altered);
  if (texts > fulltext_indexes_of(old) + 1) return true;
  return texts > 1 && (flags & kRebuildsOfInnodb) != 0;
}

// With an index on a virtual column, it adds, drops and moves no column instantly.
bool innodb_builds_all_indexes(const TABLE& old, const TABLE& altered, const Alter_inplace_info& info) {
  if ((info.handler_flags & kRebuildsOfInnodb) != 0) return true;
  if (fulltext_indexes_of(old) == 0 && fulltext_indexes_of(altered) != 0) return true;
  return (info.create_info->used_fields & (HA_CREATE_USED_ROW_FORMAT | HA_CREATE_USED_KEY_BLOCK_SIZE)) != 0;
}

}  // namespace

bool has_default_for_each_row(const Field& field) {
  constexpr uint kSameForAllRows = VCOL_SESSION_FUNC | VCOL_TIME_FUNC;
  return field.default_value != nullptr && (field.default_value->flags & ~kSameForAllRows) != 0;
}

std::vector<std::size_t> innodb_computed_columns(const TABLE& old, const TABLE& altered,
                                                 const Alter_inplace_info& info) {
  const bool builds_all = innodb_builds_all_indexes(old, altered, info);
  const std::span added(info.index_add_buffer, info.index_add_count);
  std::set<std::size_t> columns;
  for (uint number = 0; number < info.key_count; number++) {
    if (!builds_all && std::ranges::count(added, number) == 0) continue;
    const KEY& key = info.key_info_buffer[number];
    for (const KEY_PART_INFO& part : std::span(key.key_part, key.user_defined_key_parts)) {
      if (!altered.field[part.fieldnr]->stored_in_db()) columns.insert(part.fieldnr);  // these count from 0
    }
  }
  return {columns.begin(), columns.end()};
}

bool innodb_copies(const TABLE& old, const TABLE& altered, const Alter_inplace_info& info) {
  const Alter_info& statement = *info.alter_info;
  const alter_table_operations flags = flags_for_innodb(altered, info);
  if ((flags & ~kInPlaceInInnodb) != 0) return true;
  if (statement.partition_flags != 0 || orders_rows(*old.in_use->lex) || info.error_if_not_empty) return true;
  if (info.ignore && (flags & (ALTER_ADD_PK_INDEX | ALTER_ADD_UNIQUE_INDEX)) != 0) return true;
  if (needs_value_for_each_row(altered, statement)) return true;
  if (innodb_copies_for_keys(old, altered, flags)) return true;
  return innodb_copies_for_virtual_columns(old, altered, statement, flags);
}

}  // namespace ndb::mariadb
