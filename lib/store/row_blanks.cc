// The blanks that take the place of a dropped column's values.
#include "store/long_value.h"
#include "store/row.h"

namespace ndb::store {
namespace {

Value blank_without_null(const meta::Column& c) {
  if (c.domain == meta::Domain::json) return Value::of_bytes("0");
  const bool is_padded = c.type == meta::Type::character || c.type == meta::Type::binary;
  return is_padded || is_variable(c) ? Value::of_bytes("") : Value::of_int(0);
}

void mark_as_null(char* bits, std::size_t bit) { bits[bit / 8] = static_cast<char>(bits[bit / 8] | 1 << bit % 8); }

// True: the value becomes null.
bool append_blanked(const ColumnShape& s, Bytes stored, Writer& to) {
  if (!s.dropped) {
    to.raw(stored);
  } else if (is_long(s.column.type) && LongValue::of(stored)) {
    to.raw(without_head(stored));
  } else if (s.nullable) {
    return true;
  } else {
    to.raw(stored_blank(s.column));
  }
  return false;
}

void append_blanked_tail(std::span<const ColumnShape> known, Bytes tail, Writer& to) {
  const std::size_t start = to.size(), count = load<std::uint16_t>(tail.data()), bits_at = 2 + 2 * count;
  to.raw(tail.substr(0, bits_at + (count + 7) / 8));
  for (std::size_t i = 0; i < count; i++) {
    const Bytes stored = added_value(tail, static_cast<std::uint16_t>(i + 1)).stored;
    if (i >= known.size()) {
      to.raw(stored);
    } else if (append_blanked(known[i], stored, to)) {
      mark_as_null(to.data() + start + bits_at, i);
    }
    to.patch(start + 2 + 2 * i, static_cast<std::uint16_t>(to.size() - start));
  }
}

}  // namespace

Value blank_value(const meta::Column& c) { return c.nullable ? Value::null() : blank_without_null(c); }

std::string stored_blank(const meta::Column& c) {
  if (is_variable(c)) return std::string(blank_without_null(c).bytes);
  std::string stored(stored_bytes(c), '\0');
  const Error error = to_stored(c, blank_without_null(c), stored.data());
  NDB_CHECK(error == Error::ok);
  return stored;
}

// The tail keeps its columns, also unknown ones, so this works however full or new the row is.
Bytes RowShape::blanked(Bytes image, Writer& room) const {
  if (!has_dropped_ || image.empty()) return image;
  room.clear();
  room.raw(image.substr(0, heap_));
  for (const ColumnShape& s : std::span(columns_).first(originals())) {
    if (!s.dropped || s.variable) continue;
    std::memset(room.data() + s.slot, 0, s.bytes);
    if (s.nullable) {
      mark_as_null(room.data(), s.null_bit);
    } else {
      to_stored(s.column, blank_without_null(s.column), room.data() + s.slot);
    }
  }
  for (const std::uint16_t c : variable_) {
    const ColumnShape& s = columns_[c];
    if (append_blanked(s, stored(image, c), room)) mark_as_null(room.data(), s.null_bit);
    room.patch(ends_ + std::size_t{2} * s.slot, static_cast<std::uint16_t>(room.size()));
  }
  if (const Bytes tail = tail_of(image); !tail.empty())
    append_blanked_tail(std::span(columns_).last(added_), tail, room);
  return room.view();
}

}  // namespace ndb::store
