#include "replay/kept_values.h"

#include <climits>
#include <cmath>
#include <optional>
#include <string>

#include "base/text.h"
#include "meta/widening.h"
#include "store/ascii.h"
#include "store/charset.h"
#include "store/text.h"
#include "store/value.h"

namespace ndb::restore {

namespace {

// What a reader gets from the column. None: it cannot hold the value.
std::optional<std::string> read_back(const meta::Column& c, Bytes text) {
  store::Value value;
  std::string scratch, stored, result;
  if (store::value_from_text(c, text, &value, &scratch) != Error::ok) return std::nullopt;
  if (!store::is_variable(c)) {
    stored.resize(store::stored_bytes(c));
    if (store::to_stored(c, value, stored.data()) != Error::ok) return std::nullopt;
    value = store::from_stored(c, stored);
  } else if (c.collation != meta::Collation::none) {
    if (Bytes held = value.bytes; store::stored_text(c, &held) != Error::ok) return std::nullopt;
  } else if (!meta::is_long(c.type) && value.bytes.size() > store::stored_bytes(c)) {
    return std::nullopt;
  }
  const bool is_number = c.type == meta::Type::float64 && value.kind == store::Value::Kind::float64;
  if (is_number && value.d == std::floor(value.d)) return fmt::format("{:.0f}", value.d);  // not "1e+05"
  store::value_to_text(c, value, &result);
  if (c.type == meta::Type::character) result.resize(store::without_blanks(result).size());
  return result;
}

// "5.00" is 5, and "2026-01-01 00:00:00" a date.
Bytes without_zero_tail(Bytes text) {
  constexpr Bytes kMidnight = " 00:00:00";
  if (text.find('.') != Bytes::npos && text.find('e') == Bytes::npos) {
    text = text.substr(0, text.find_last_not_of('0') + 1);
    if (text.ends_with('.')) text.remove_suffix(1);
  }
  if (text.ends_with(kMidnight)) text.remove_suffix(kMidnight.size());
  return text;
}

bool keeps_stored_value(const meta::Column& from, const meta::Column& to, Bytes text) {
  const std::string before = read_back(from, text).value_or(std::string(text));
  if (store::is_variable(to.type)) return read_back(to, before).has_value();
  if (to.type == meta::Type::character || to.type == meta::Type::binary) return read_back(to, before) == before;
  std::optional<std::string> after = read_back(to, before);
  if (!after) after = read_back(to, without_zero_tail(before));
  if (!after) return false;
  return without_zero_tail(*after) == without_zero_tail(before) || read_back(from, *after) == before;
}

// UUID, INET6 and geometries are stored as bytes that mean something else in another type. A table of release 1.3 has
// no notes, so a plain column with the same bytes counts as the same.
bool changes_meaning(const NotedColumn& from, const NotedColumn& to) {
  using Type = schema::FieldNote::Type;
  if (from.note.type == to.note.type) return false;
  return (from.note.type != Type::as_stored && to.note.type != Type::as_stored) || !same_type(from.stored, to.stored);
}

bool gains_sign_rule(const NotedColumn& from, const NotedColumn& to) {
  return to.note.has(schema::FieldNote::kUnsigned) && !from.note.has(schema::FieldNote::kUnsigned);
}

bool gains_digits(const NotedColumn& from, const NotedColumn& to) {
  return to.note.digits != 0 && (to.note.digits != from.note.digits || to.note.decimals != from.note.decimals);
}

bool fits_digits(const schema::FieldNote& note, Bytes text) {
  const meta::Column decimal{.name = {}, .type = meta::Type::decimal, .precision = note.digits, .scale = note.decimals};
  const std::optional<std::string> shown = read_back(decimal, text);
  return shown && without_zero_tail(*shown) == without_zero_tail(text);
}

bool gains_length_limit(const NotedColumn& from, const NotedColumn& to) {
  return to.note.length_bytes() != 0 && to.note.length_bytes() != from.note.length_bytes();
}

bool fits_length(const schema::FieldNote& note, Bytes text) {
  return store::characters_in(text) >> (CHAR_BIT * note.length_bytes()) == 0;
}

bool takes_parts(const meta::Column& from, const meta::Column& to) {
  return meta::is_long(to.type) && (to.domain != meta::Domain::json || from.domain == to.domain);
}

// TEXT to LONGTEXT, for example.
bool only_raises_size_limit(meta::Column from, const meta::Column& to) {
  if (from.size_limit == 0 || (to.size_limit != 0 && to.size_limit < from.size_limit)) return false;
  from.size_limit = to.size_limit;
  return same_type(from, to);
}

}  // namespace

NotedColumn::NotedColumn(const meta::Table& t, const meta::Column& column) : stored(column) {
  for (schema::FieldNote& found : schema::field_notes(t)) {
    if (same_name(found.name, column.name)) note = std::move(found);
  }
}

bool may_change_values(const NotedColumn& from, const NotedColumn& to) {
  if (changes_meaning(from, to) || gains_sign_rule(from, to) || gains_digits(from, to)) return true;
  if (from.stored.nullable && !to.stored.nullable) return true;
  if (gains_length_limit(from, to)) return true;
  if (only_raises_size_limit(from.stored, to.stored)) return false;
  return !same_type(from.stored, to.stored) && !meta::is_widening(from.stored, to.stored);
}

bool keeps_value(const NotedColumn& from, const NotedColumn& to, const BackupValue& value) {
  if (value.is_null) return to.stored.nullable;
  if (value.is_in_parts && !takes_parts(from.stored, to.stored)) return false;
  if (changes_meaning(from, to)) return false;
  const Bytes text = value.text;
  if (gains_sign_rule(from, to) && text.starts_with('-')) return false;
  if (gains_digits(from, to) && !fits_digits(to.note, text)) return false;
  if (gains_length_limit(from, to) && !fits_length(to.note, text)) return false;
  return same_type(from.stored, to.stored) || keeps_stored_value(from.stored, to.stored, text);
}

}  // namespace ndb::restore
