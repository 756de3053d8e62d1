#include "server_dialect.h"

#include "binlog/sql_text.h"
#include "foreign_keys.h"
#include "logged_table.h"
#include "meta/catalog.h"

namespace ndb::mariadb {
namespace {

// Without the table's collation, each column names its own. STORAGE is an option of this engine.
std::string shown_definition(TABLE& form) {
  THD* thd = form.in_use;
  SCOPE_VALUE(thd->variables.sql_mode, sql_mode_t{MODE_NO_TABLE_OPTIONS});
  SCOPE_VALUE(thd->lex->sql_command, SQLCOM_SHOW_CREATE);
  SCOPE_VALUE(form.s->table_charset, static_cast<CHARSET_INFO*>(nullptr));
  for (Field* field : std::span(form.field, form.s->fields)) field->option_list = nullptr;
  form.file->change_table_ptr(&form, form.s);  // or it omits DESC for an ENUM
  TABLE_LIST list;
  list.init_one_table(&form.s->db, &form.s->table_name, nullptr, TL_READ);
  list.table = &form;
  String text;
  text.set_charset(&my_charset_utf8mb4_general_ci);
  show_create_table_ex(thd, &list, nullptr, "t", &text, nullptr, WITHOUT_DB_NAME);
  return {text.ptr(), text.length()};
}

std::string shown_type(const Field& field) {
  StringBuffer<MAX_FIELD_WIDTH> type(system_charset_info);
  field.sql_type(type);
  return {type.ptr(), type.length()};
}

// SHOW prints a question mark for a member's character that utf8mb3 lacks.
std::string type_of_field(const Field& field) {
  const TYPELIB* members = typelib_of(field);
  std::string type = shown_type(field);
  if (members == nullptr || type.find('?') == std::string::npos) return type;
  type.resize(type.find('(') + 1);
  for (uint n = 0; n < members->count; n++)
    type += schema::hex_literal({members->type_names[n], members->type_lengths[n]}) + ",";
  type.back() = ')';
  return type;
}

std::string literal_of_field(Field& field) {
  if (field.is_null()) return "NULL";
  if (field.type() == MYSQL_TYPE_BIT) return std::to_string(static_cast<ulonglong>(field.val_int()));
  if (field.cmp_type() == REAL_RESULT) return fmt::format("{:.17e}", field.val_real());
  String buffer;
  const String& text = *field.val_str(&buffer);
  const std::string_view bytes(text.ptr(), text.length());
  if (field.cmp_type() != STRING_RESULT) return schema::string_literal(bytes);
  // The default of a TEXT is an expression, and MariaDB garbles a literal with an introducer when it stores one.
  if ((field.flags & BLOB_FLAG) != 0) return schema::hex_literal(bytes);
  return fmt::format("_{} {}", text.charset()->cs_name.str, schema::hex_literal(bytes));
}

// SHOW prints a question mark for a default's character that utf8mb3 lacks, and rounds a FLOAT.
std::string with_exact_default(Field& field, const std::string& shown) {
  constexpr std::string_view kKeyword = " DEFAULT ";
  const bool is_constant = field.default_value == nullptr && field.vcol_info == nullptr;
  const bool is_float = field.type() == MYSQL_TYPE_FLOAT && !field.is_null();
  if (!is_constant || !(is_float || (field.has_charset() && shown.contains('?')))) return shown;
  const std::vector<std::string> parts = binlog::split_unquoted(shown, kKeyword);
  if (parts.size() < 2) return shown;
  const std::string literal = binlog::split_unquoted(parts[1], " ").front();
  const bool is_inexact = is_float ? std::strtof(literal.c_str(), nullptr) != static_cast<float>(field.val_real())
                                   : literal.starts_with('\'') && literal.contains('?');
  if (!is_inexact) return shown;
  return std::string(shown).replace(parts[0].size() + kKeyword.size(), literal.size(), literal_of_field(field));
}

// Empty if the shown default gives them that value. A replica would evaluate an expression anew, and SHOW rounds a
// FLOAT and prints a question mark for some characters.
std::string value_of_old_rows(Field& field, const meta::Column& column, std::string_view shown) {
  const bool is_expression = field.default_value != nullptr;
  const bool is_exact = field.type() != MYSQL_TYPE_FLOAT && shown.find('?') == std::string_view::npos;
  if (!column.old_rows) {
    if (!is_expression) return is_exact || !column.default_value ? "" : literal_of_field(field);
    return column.nullable && !column.default_value && !column.now_by_default ? "NULL" : "";
  }
  const std::string by_default = literal_of_field(field);
  std::string scratch;
  field.set_notnull();
  if (!FieldCodec(field, column).write(store::from_stored(column, *column.old_rows), field.ptr, &scratch)) return {};
  const std::string value = literal_of_field(field);
  return value == by_default && is_exact && !is_expression ? "" : value;
}

std::string filler_of(Field& field, const meta::Column& column, std::string_view shown) {
  const std::string value = field.vcol_info == nullptr ? value_of_old_rows(field, column, shown) : "";
  if (value.empty()) return {};
  std::string type = type_of_field(field);
  if (field.has_charset()) type += " COLLATE " + quoted_name(view_of(field.charset()->coll_name));
  return fmt::format("{} {} {}NULL DEFAULT {}", quoted_name(column.name), type, column.nullable ? "" : "NOT ", value);
}

bool innodb_can_partition(const TABLE& form, const meta::Table& t) {
  if (!t.foreign.empty() || !t.fulltext.empty()) return false;
  const std::span<const KEY> keys(form.key_info, form.s->keys);
  bool has_partition_key = false;
  for (const Field* field : std::span(form.field, form.s->fields)) {
    if (field->type() == MYSQL_TYPE_GEOMETRY) return false;
    if ((field->flags & FIELD_IN_PART_FUNC_FLAG) == 0) continue;
    has_partition_key = true;
    const auto lacks_field = [&](const KEY& key) {
      const std::span parts(key.key_part, key.user_defined_key_parts);
      const bool is_unique = (key.flags & HA_NOSAME) != 0 || is_long_unique(key);
      const auto part = std::ranges::find(parts, field->field_index + 1, &KEY_PART_INFO::fieldnr);
      return is_unique && (part == parts.end() || (part->key_part_flag & HA_PART_KEY_SEG) != 0);
    };
    if (std::ranges::any_of(keys, lacks_field)) return false;
  }
  return has_partition_key;
}

}  // namespace

Time_zone* time_zone_of(binlog::Zone zone) {
  return zone == binlog::Zone::of_server ? global_system_variables.time_zone : my_tz_OFFSET0;
}

CHARSET_INFO* charset_for_log(const std::string& name) {
  CHARSET_INFO* known = get_charset_by_csname(name.c_str(), MY_CS_PRIMARY, MYF(0));
  return known != nullptr ? known : &my_charset_utf8mb4_general_ci;
}

binlog::Name ServerDialect::name_of(const meta::Table& t) {
  const TableName name = TableName::of(t);
  return {name.database, name.table};
}

// The present catalog only tells how the parent is spelt.
std::string ServerDialect::clause_of(const meta::Table& child, const meta::ForeignKey& key) {
  return constraint_text(*cluster_.catalog(), child, key);
}

std::string ServerDialect::encode(const std::string& utf8, const std::string& charset) {
  String converted;
  uint errors = 0;
  converted.copy(utf8.data(), utf8.size(), system_charset_info, charset_for_log(charset), &errors);
  return {converted.ptr(), converted.length()};
}

Result<binlog::TableClauses> ServerDialect::clauses_of(const meta::TableState& table, binlog::Zone zone) {
  using binlog::split_unquoted, binlog::TableClauses;
  SCOPE_VALUE(thd_->variables.time_zone, time_zone_of(zone));
  const auto opened = LoggedTable::open(thd_, *table.table);
  if (!opened) return opened.failure();
  TABLE& form = (*opened)->form();
  TableClauses clauses;
  if (form.s->sequence != nullptr) {
    const Field& number = *form.field[0];
    const bool is_default = number.type() == MYSQL_TYPE_LONGLONG && !number.is_unsigned();
    clauses.sequence_type = is_default ? "" : " AS " + std::string(number.type_handler()->name().ptr());
    return clauses;
  }
  const std::string shown = shown_definition(form);
  const std::vector<std::string> halves = split_unquoted(shown.substr(shown.find("\n  ") + 3), "\n)");
  const std::vector<std::string> items = split_unquoted(halves.front(), ",\n  ");
  for (Field* field : std::span(form.field, form.s->fields)) {
    if (field->invisible > INVISIBLE_USER) continue;
    TableClauses::Column& column = clauses.columns.emplace_back();
    column.name = quoted_name(view_of(field->field_name));
    column.text = binlog::column_within(view_of(form.s->db), items.at(clauses.columns.size() - 1));
    if (typelib_of(*field) != nullptr)
      column.text.replace(column.name.size() + 1, shown_type(*field).size(), type_of_field(*field));
    if (!field->stored_in_db()) continue;
    column.text = with_exact_default(*field, column.text);
    if (field->vcol_info != nullptr) clauses.has_stored_expression = true;
    const auto place = static_cast<std::size_t>(table->column(view_of(field->field_name)));
    column.identity = table.identity.columns.at(place);
    column.filler = filler_of(*field, table->columns[place], column.text);
  }
  for (const std::string& item : std::span(items).subspan(clauses.columns.size()))
    clauses.constraints.push_back(TableClauses::Constraint::of(item));
  clauses.options = fmt::format("DEFAULT CHARSET={} COLLATE={} COMMENT={}", form.s->table_charset->cs_name.str,
                                form.s->table_charset->coll_name.str, schema::string_literal(view_of(form.s->comment)));
  if (form.part_info == nullptr || !innodb_can_partition(form, *table.table)) return clauses;
  // PARTITION BY KEY only places rows in the cluster, and would keep a replica's table from becoming a parent.
  if (form.part_info->part_type == HASH_PARTITION && form.part_info->list_of_part_fields) return clauses;
  clauses.partitioning = halves.at(1);
  if (form.part_info->part_type == RANGE_PARTITION) clauses.list_partitions();
  return clauses;
}

}  // namespace ndb::mariadb
