// MariaDB cuts the fractions of a second that a column has no digits for. store/text.h would round them.
#pragma once
#include <algorithm>
#include <string>

#include "base/bytes.h"

namespace ndb::store {

// The text of a time with at most so many fractional digits. The result is a view of `text` or of *room.
inline Bytes cut_fraction(Bytes text, std::size_t digits, std::string* room) {
  const std::size_t point = text.find('.', text.find(':'));
  if (point == Bytes::npos) return text;
  const std::size_t end = std::min(text.find_first_not_of("0123456789", point + 1), text.size());
  if (end - point - 1 <= digits) return text;
  const std::size_t kept = digits == 0 ? point : point + 1 + digits;
  return room->assign(text.substr(0, kept)).append(text.substr(end));
}

}  // namespace ndb::store
