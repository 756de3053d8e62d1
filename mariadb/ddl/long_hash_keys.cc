#include "long_hash_keys.h"

#include <sql_db.h>

#include <span>

#include "statement.h"

namespace ndb::mariadb {
namespace {

constexpr std::uint64_t kUnboundedKeyBytes = UINT32_MAX;

// Null: there is none, or the statement has closed it already.
const TABLE* table_being_altered(const THD* thd) {
  const TABLE* table = thd->lex->sql_command == SQLCOM_CREATE_TABLE ? nullptr : thd->open_tables;
  while (table != nullptr && table != thd->lex->query_tables->table) table = table->next;
  return table;
}

const CHARSET_INFO* charset_of_new_columns(THD* thd) {
  if (const CHARSET_INFO* named = thd->lex->create_info.default_charset_collation.charset_info()) return named;
  if (const TABLE* old = table_being_altered(thd)) return old->s->table_charset;
  return get_default_db_collation(thd, thd->lex->query_tables->db.str);
}

// At least. The column is as the parser has left it, with its length in characters.
std::uint64_t key_bytes_of(THD* thd, const Create_field& column, uint prefix) {
  const Type_handler& type = *column.type_handler();
  const Item_result kind = type.cmp_type();
  if (dynamic_cast<const Type_handler_general_purpose_int*>(&type) != nullptr) return type.calc_pack_length(0);
  if (kind == DECIMAL_RESULT) return column.pack_length;
  if (kind == TIME_RESULT || kind == REAL_RESULT) return type.calc_pack_length(static_cast<uint32>(column.length));
  if (!type.type_can_have_key_part()) return 1;
  if (prefix == 0 && dynamic_cast<const Type_handler_blob_common*>(&type) != nullptr) return kUnboundedKeyBytes;
  const CHARSET_INFO* charset = column.charset != nullptr ? column.charset : charset_of_new_columns(thd);
  return (prefix != 0 ? prefix : column.length) * charset->mbmaxlen;
}

std::uint64_t key_bytes_of(THD* thd, const Key_part_spec& part) {
  for (const Create_field& column : items_of(thd->lex->alter_info.create_list)) {
    if (same_identifier(column.field_name.str, part.field_name.str)) return key_bytes_of(thd, column, part.length);
  }
  const TABLE* old = table_being_altered(thd);
  if (old == nullptr) return 0;
  for (const Field* field : std::span(old->field, old->s->fields)) {
    if (!same_identifier(field->field_name.str, part.field_name.str)) continue;
    if (part.length != 0) return std::uint64_t{part.length} * field->charset()->mbmaxlen;
    return (field->flags & BLOB_FLAG) != 0 ? kUnboundedKeyBytes : field->key_length();
  }
  return 0;
}

}  // namespace

bool defines_long_hash_key(THD* thd) {
  if (thd == nullptr || !thd->lex->is_lex_started || !has_trait(*thd->lex, kDefinesKeys)) return false;
  if (thd->lex->query_tables == nullptr || notes_of(thd).is_discovering) return false;
  for (const Key& key : items_of(thd->lex->alter_info.key_list)) {
    if (key.type != Key::UNIQUE || key.key_create_info.algorithm != HA_KEY_ALG_HASH) continue;
    std::uint64_t bytes = 0;
    for (const Key_part_spec& part : items_of(key.columns)) bytes += key_bytes_of(thd, part);
    if (bytes > MAX_DATA_LENGTH_FOR_KEY) return true;
  }
  return false;
}

}  // namespace ndb::mariadb
