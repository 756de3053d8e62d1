#include "replay/kept_values.h"

#include <cmath>
#include <optional>
#include <string>

#include "base/text.h"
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

}  // namespace

bool may_change_values(const meta::Column& from, const meta::Column& to) {
  if (same_type(from, to) || store::is_variable(to.type)) return false;
  return !meta::is_integer(from.type) || !meta::is_integer(to.type);
}

bool keeps_value(const meta::Column& from, const meta::Column& to, Bytes text) {
  const std::string before = read_back(from, text).value_or(std::string(text));
  if (to.type == meta::Type::character || to.type == meta::Type::binary) return read_back(to, before) == before;
  std::optional<std::string> after = read_back(to, before);
  if (!after) after = read_back(to, without_zero_tail(before));
  if (!after) return false;
  return without_zero_tail(*after) == without_zero_tail(before) || read_back(from, *after) == before;
}

}  // namespace ndb::restore
