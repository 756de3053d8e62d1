#include "sql_text.h"

#include <algorithm>

#include "base/text.h"
#include "base/utf8.h"
#include "meta/names.h"
#include "schema/mariadb_dialect.h"
#include "store/ascii.h"
#include "store/domain.h"
#include "store/text.h"

namespace ndb::changes {

std::string text_literal(std::string_view text) {
  const auto is_plain = [](char c) { return c >= ' ' && c <= '~' && c != '\\'; };
  if (text.empty() || !std::ranges::all_of(text, is_plain)) return "_utf8mb4 " + schema::hex_literal(text);
  std::string literal = "'";
  for (const char c : text) literal.append(c == '\'' ? 2 : 1, c);
  return literal + "'";
}

std::string value_literal(const meta::Column& column, const store::Value& value) {
  using meta::Type;
  if (value.is_null()) return "NULL";
  if (is_binary(column.type)) return schema::hex_literal(value.bytes);
  if (column.type == Type::float32 || column.type == Type::float64) return fmt::format("{:.17e}", value.d);
  if (column.type == Type::timestamp && value.i == 0) return "0";
  if (column.domain == meta::Domain::enumeration && value.bytes == store::error_member(column.members)) return "0";
  if (is_ascii(column) && !store::has_seven_bits(value.bytes))
    return "_ascii " + schema::hex_literal(store::without_ascii_escapes(value.bytes));
  std::string text;
  store::value_to_text(column, value, &text);
  if (column.type <= Type::decimal || column.type == Type::year || column.type == Type::bit) return text;
  return column.collation == meta::Collation::none && !is_utf8(text) ? schema::hex_literal(text) : text_literal(text);
}

std::string database_of(const meta::Table& t) {
  return t.database.empty() ? std::string(meta::kDefaultDatabase) : t.database;
}

std::string qualified_name(std::string_view database, std::string_view table) {
  return schema::quoted_name(database) + "." + schema::quoted_name(table);
}

std::string only_if(std::string_view condition, std::string_view statement) {
  return fmt::format("EXECUTE IMMEDIATE IF({}, {}, 'DO 0');\n", condition, text_literal(statement));
}

std::string require(std::string_view condition, std::string_view message) {
  return fmt::format(
      "EXECUTE IMMEDIATE IF({}, 'DO 0', CONCAT('SIGNAL SQLSTATE ''45000'' SET MESSAGE_TEXT = ', QUOTE({})));\n",
      condition, message);
}

}  // namespace ndb::changes
