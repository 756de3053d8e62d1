#include "column.h"

#include <algorithm>

namespace ndb::compare {

namespace {

constexpr int kInlineBytesMax = 1024;
constexpr int kShownCharacters = 80;

enum ColumnField : std::size_t { kName, kType, kCharset, kIsNullable, kIsShort };

bool is_among(std::string_view type, std::initializer_list<std::string_view> types) {
  return std::ranges::count(types, type) > 0;
}

bool is_integer(std::string_view type) { return is_among(type, {"tinyint", "smallint", "mediumint", "int", "bigint"}); }
bool is_floating(std::string_view type) { return is_among(type, {"float", "double"}); }
bool is_number(std::string_view type) { return is_integer(type) || is_floating(type) || type == "decimal"; }
bool is_temporal(std::string_view type) { return is_among(type, {"year", "date", "time", "datetime", "timestamp"}); }
bool is_printed_as_text(std::string_view type) { return is_among(type, {"uuid", "inet4", "inet6"}); }

}  // namespace

std::string Column::query(std::string_view which_table) {
  return fmt::format(
      "SELECT column_name, data_type, character_set_name, is_nullable = 'YES', character_octet_length <= {} "
      "FROM information_schema.columns WHERE {} AND extra NOT LIKE '%VIRTUAL%' ORDER BY ordinal_position",
      kInlineBytesMax, which_table);
}

Column::Column(const Row& source, const Row& target)
    : name_(source[kName]),
      type_(source[kType]),
      is_text_(!source.is_null(kCharset)),
      is_nullable_(source.is_true(kIsNullable) || target.is_true(kIsNullable)),
      is_short_(source.is_true(kIsShort) && target.is_true(kIsShort)),
      is_integer_on_both_(is_integer(source[kType]) && is_integer(target[kType])) {
  if (is_text_ && !target.is_null(kCharset)) needs_conversion_ = source[kCharset] != target[kCharset];
}

std::vector<std::string> Column::hashed_pieces() const {
  std::vector<std::string> pieces;
  if (is_nullable_) pieces.push_back(fmt::format("ISNULL({})", quote_name(name_)));
  // The value of an error looks like an empty member.
  if (type_ == "enum") pieces.push_back(quote_name(name_) + " = 0");
  if (type_ == "set") pieces.push_back(fmt::format("BIT_COUNT({} + 0)", quote_name(name_)));  // so does the empty set
  if (is_scalar())
    pieces.push_back(value());
  else if (is_short_)
    pieces.push_back(fmt::format("LENGTH({0}), CAST({0} AS BINARY)", value()));
  else  // the joined text has a limit
    pieces.push_back(fmt::format("SHA1({})", value()));
  return pieces;
}

std::string Column::shown() const {
  if (is_number(type_)) return fmt::format("CONCAT({})", value());
  if (is_scalar() || is_text_)
    return fmt::format("QUOTE(CONVERT(LEFT({}, {}) USING utf8mb4))", value(), kShownCharacters);
  return fmt::format("CONCAT('0x', HEX(LEFT({}, {})))", value(), kShownCharacters / 2);
}

std::string Column::value() const {
  std::string column = quote_name(name_);
  if (is_floating(type_)) return fmt::format("CAST({} AS DOUBLE)", column);  // their own texts are rounded
  if (is_printed_as_text(type_)) return fmt::format("CAST({} AS CHAR)", column);
  if (needs_conversion_) return fmt::format("CONVERT({} USING utf8mb4)", column);
  return column;
}

// Its text has no comma.
bool Column::is_scalar() const { return is_number(type_) || is_temporal(type_) || is_printed_as_text(type_); }

std::string hash_of(const std::vector<Column>& columns) {
  std::vector<std::string> pieces;
  for (const Column& column : columns) std::ranges::move(column.hashed_pieces(), std::back_inserter(pieces));
  if (pieces.empty()) pieces.emplace_back("''");
  return fmt::format("SHA1(CONCAT_WS(',', {}))", fmt::join(pieces, ", "));
}

}  // namespace ndb::compare
