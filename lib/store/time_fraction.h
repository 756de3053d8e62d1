// MariaDB cuts the fractions of a second that a column has no digits for. store/text.h would round them.
#pragma once
#include <algorithm>
#include <string>

#include "base/bytes.h"
#include "meta/table.h"

namespace ndb::store {

inline bool has_fraction(meta::Type type) {
  return type == meta::Type::time || type == meta::Type::datetime || type == meta::Type::timestamp;
}

// The fractional digits that follow the first `digits`, as a view of the text of a time.
inline Bytes surplus_digits(Bytes text, std::size_t digits) {
  const std::size_t point = text.find('.', text.find(':'));
  if (point == Bytes::npos) return {};
  const std::size_t end = std::min(text.find_first_not_of("0123456789", point + 1), text.size());
  const std::size_t first = point + 1 + digits;
  return first < end ? text.substr(first, end - first) : Bytes();
}

// The text of a value, without the digits that the column lacks. The result is a view of `text` or of *room.
inline Bytes cut_fraction(const meta::Column& column, Bytes text, std::string* room) {
  if (!has_fraction(column.type)) return text;
  const Bytes surplus = surplus_digits(text, column.scale);
  if (surplus.empty()) return text;
  const auto first = static_cast<std::size_t>(surplus.data() - text.data());
  const std::size_t kept = column.scale == 0 ? first - 1 : first;
  return room->assign(text.substr(0, kept)).append(text.substr(first + surplus.size()));
}

}  // namespace ndb::store
