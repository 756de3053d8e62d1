#include "store/row.h"

#include <cstring>
#include <string>

#include "base/text.h"
#include "meta/declared.h"
#include "store/charset.h"
#include "store/key_collator.h"

namespace ndb::store {
namespace {

using meta::Type;

bool needs_check(Type t) {
  switch (t) {
    case Type::float32:
    case Type::float64:
    case Type::decimal:
    case Type::date:
    case Type::time:
    case Type::datetime:
    case Type::timestamp:
    case Type::year:
    case Type::bit:
      return true;
    default:
      return false;
  }
}

bool all_zero(Bytes b) {
  for (char c : b) {
    if (c != 0) return false;
  }
  return true;
}

void set_bit(char* bits, std::uint16_t bit, bool value) {
  const auto mask = static_cast<unsigned char>(1u << (bit % 8));
  auto& b = reinterpret_cast<unsigned char&>(bits[bit / 8]);
  b = static_cast<unsigned char>(value ? b | mask : b & ~mask);
}

std::string quoted(const meta::Column& c) { return "column \"" + c.name + "\""; }

// Keys of utf8mb3 are compared as utf8mb4, where a character of four bytes may equal one of three.
bool lacks_character(const ColumnShape& c, Bytes text) {
  if (c.collator == nullptr || key_collator(c) == c.collator) return false;
  return std::ranges::any_of(text, [](char byte) { return static_cast<unsigned char>(byte) >= 0xf0; });
}

}  // namespace

// ---- the shape

Result<RowShape> RowShape::make(const meta::Table& table) {
  RowShape s;
  std::string why;
  if (Error e = s.check_columns(table, &why); e != Error::ok) return {e, why};
  if (Error e = s.check_added(table, &why); e != Error::ok) return {e, why};
  s.place_columns(table);
  s.place_distribution(table);
  return s;
}

Error RowShape::check_columns(const meta::Table& table, std::string* why) {
  const auto refuse = [&](std::string text) {
    *why = std::move(text);
    return Error::bad_definition;
  };
  if (table.columns.empty() || table.columns.size() > limits::kColumnsMax) {
    return refuse(fmt::format("a table has 1 to {} columns", limits::kColumnsMax));
  }
  if (table.primary_key.empty() || table.primary_key.size() > limits::kKeyColumnsMax) {
    return refuse(fmt::format("a primary key has 1 to {} columns", limits::kKeyColumnsMax));
  }
  std::size_t image = (table.columns.size() + 7) / 8;
  for (const meta::Column& c : table.columns) {
    const std::uint32_t n = stored_bytes(c);
    if (n == 0 || !wrong_collation(c).empty()) return refuse(quoted(c) + " has an impossible type or length");
    image += is_variable(c) ? 2 : n;
    const Collator* collator = c.collation == meta::Collation::none ? nullptr : &Collator::of(c.collation);
    has_collations_ = has_collations_ || collator != nullptr;
    columns_.push_back({c, is_variable(c), false, ColumnShape::kNotNull, 0, static_cast<std::uint16_t>(n),
                        collator != nullptr || needs_check(c.type), c.nullable, 0, collator});
  }
  if (image > limits::kRowBytesMax) return refuse("a row would not fit into 30000 bytes");
  std::size_t key = 0;
  for (std::uint16_t c : table.primary_key) {
    if (c >= columns_.size()) return refuse("the primary key names a column that does not exist");
    if (columns_[c].in_key) return refuse(quoted(columns_[c].column) + " is in the primary key twice");
    columns_[c].in_key = true;
    columns_[c].nullable = false;
    key_is_collated_ = key_is_collated_ || columns_[c].collator != nullptr;
    key += columns_[c].bytes + (columns_[c].variable ? 2u : 0u);
  }
  if (key > limits::kKeyBytesMax) {
    return refuse(fmt::format("the primary key is longer than {} bytes", limits::kKeyBytesMax));
  }
  std::vector<bool> seen(columns_.size());
  for (std::uint16_t c : table.distribution_key) {
    if (c >= columns_.size() || !columns_[c].in_key || seen[c]) {
      return refuse("the distribution key is not a subset of the primary key");
    }
    seen[c] = true;
  }
  return Error::ok;
}

Error RowShape::check_added(const meta::Table& table, std::string* why) {
  if (table.added >= columns_.size()) {
    *why = "all columns were added later";
    return Error::bad_definition;
  }
  added_ = table.added;
  for (std::size_t i = originals(); i < columns_.size(); i++) {
    ColumnShape& c = columns_[i];
    c.added = static_cast<std::uint16_t>(i - originals() + 1);
    const bool fits = !c.column.old_rows || valid_stored(c.column, *c.column.old_rows);
    if (fits && !c.in_key && (c.nullable || c.column.old_rows)) continue;
    *why = quoted(c.column) + (c.in_key ? " was added later and cannot be in the primary key"
                                        : " was added later and has no possible value for older rows");
    return Error::bad_definition;
  }
  return Error::ok;
}

void RowShape::place_columns(const meta::Table& table) {
  key_ = table.primary_key;
  for (ColumnShape& c : columns_) {
    if (c.nullable && c.added == 0) c.null_bit = null_bits_++;
    c.dropped = is_dropped(c.column) && !c.in_key;
    if (c.dropped) has_dropped_ = true;
  }
  null_bytes_ = static_cast<std::uint16_t>((null_bits_ + 7) / 8);
  std::uint16_t at = null_bytes_;
  const auto place = [&](std::uint16_t number) {
    ColumnShape& c = columns_[number];
    if (c.checked) checked_.push_back(number);
    if (c.variable) {
      c.slot = static_cast<std::uint16_t>(variable_.size());
      variable_.push_back(number);
    } else {
      c.slot = at;
      at = static_cast<std::uint16_t>(at + c.bytes);
      if (c.null_bit != ColumnShape::kNotNull) nullable_fixed_.push_back(number);
    }
  };
  key_in_place_ = true;
  for (std::uint16_t c : key_) {
    key_in_place_ = key_in_place_ && !columns_[c].variable;
    place(c);
  }
  key_offset_ = null_bytes_;
  key_bytes_ = static_cast<std::uint16_t>(at - null_bytes_);
  for (std::uint16_t c = 0; c < originals(); c++) {
    if (!columns_[c].in_key) place(c);
  }
  variables_ = static_cast<std::uint16_t>(variable_.size());
  ends_ = at;
  heap_ = static_cast<std::uint16_t>(at + 2 * variables_);
}

void RowShape::place_distribution(const meta::Table& table) {
  distributes_.assign(key_.size(), table.distribution_key.empty());
  for (std::uint16_t c : table.distribution_key) {
    for (std::size_t i = 0; i < key_.size(); i++) {
      if (key_[i] == c) distributes_[i] = true;
    }
  }
  std::size_t prefix = 0;
  while (prefix < key_.size() && distributes_[prefix]) prefix++;
  distribution_is_key_ = prefix == key_.size();
  hash_is_plain_ = distribution_is_key_ && !key_is_collated_;
  distribution_is_prefix_ = true;
  for (std::size_t i = 0; i < key_.size(); i++) {
    if (i >= prefix && distributes_[i]) distribution_is_prefix_ = false;
    if (i < prefix && columns_[key_[i]].variable) distribution_is_prefix_ = false;
    if (i < prefix && !columns_[key_[i]].variable) {
      distribution_bytes_ = static_cast<std::uint16_t>(distribution_bytes_ + columns_[key_[i]].bytes);
    }
  }
}

// ---- checks

bool RowShape::valid_image(Bytes image) const {
  if (image.size() < heap_ || image.size() > limits::kRowBytesMax) return false;
  if (null_bits_ % 8 != 0) {
    const auto last = static_cast<unsigned char>(image[null_bytes_ - 1u]);
    if (last >> (null_bits_ % 8) != 0) return false;
  }
  std::uint16_t start = heap_;
  for (std::uint16_t v = 0; v < variables_; v++) {
    const std::uint16_t end = end_of(image, v);
    if (end < start || end > image.size()) return false;
    const std::uint16_t length = static_cast<std::uint16_t>(end - start);
    if (length > columns_[variable_[v]].bytes) return false;
    if (length != 0 && is_null(image, variable_[v])) return false;
    start = end;
  }
  if (start != image.size() && !valid_tail(image.substr(start))) return false;
  if (!all_zero(image.substr(0, null_bytes_))) {
    for (std::uint16_t c : nullable_fixed_) {
      if (is_null(image, c) && !all_zero(image.substr(columns_[c].slot, columns_[c].bytes))) return false;
    }
  }
  for (std::uint16_t c : checked_) {
    const ColumnShape& s = columns_[c];
    if (is_null(image, c)) continue;
    if (!valid_stored(s.column, s.variable ? stored(image, c) : image.substr(s.slot, s.bytes))) return false;
  }
  return true;
}

bool RowShape::valid_key(Bytes key) const {
  if (key_in_place_) return key.size() == key_bytes_;
  Reader r(key);
  for (std::uint16_t c : key_) {
    const ColumnShape& s = columns_[c];
    if (s.variable) {
      if (r.bytes16().size() > s.bytes) return false;
    } else {
      r.raw(s.bytes);
    }
  }
  return r.done();
}

// ---- keys

Bytes RowShape::gather_key(Bytes image, KeyBuffer& buffer) const {
  char* p = buffer.bytes;
  for (std::uint16_t c : key_) {
    const Bytes b = stored(image, c);
    if (columns_[c].variable) {
      save(p, static_cast<std::uint16_t>(b.size()));
      p += 2;
    }
    if (!b.empty()) std::memcpy(p, b.data(), b.size());
    p += b.size();
  }
  return {buffer.bytes, static_cast<std::size_t>(p - buffer.bytes)};
}

bool RowShape::key_equals_slow(Bytes image, Bytes key) const {
  const char* p = key.data();
  for (std::uint16_t c : key_) {
    const Bytes b = stored(image, c);
    if (columns_[c].variable) {
      if (load<std::uint16_t>(p) != b.size()) return key_is_collated_ && collated_key_equals(image, key);
      p += 2;
    }
    if (!b.empty() && std::memcmp(p, b.data(), b.size()) != 0)
      return key_is_collated_ && collated_key_equals(image, key);
    p += b.size();
  }
  return true;
}

Bytes RowShape::distribution_key(Bytes key, KeyBuffer& buffer) const {
  if (distribution_is_key_) return key;
  if (distribution_is_prefix_) return key.substr(0, distribution_bytes_);
  const char* from = key.data();
  char* to = buffer.bytes;
  for (std::size_t i = 0; i < key_.size(); i++) {
    const ColumnShape& s = columns_[key_[i]];
    const std::size_t n = s.variable ? 2u + load<std::uint16_t>(from) : s.bytes;
    if (distributes_[i]) {
      std::memcpy(to, from, n);
      to += n;
    }
    from += n;
  }
  return {buffer.bytes, static_cast<std::size_t>(to - buffer.bytes)};
}

std::vector<std::uint16_t> RowShape::distribution_columns() const {
  std::vector<std::uint16_t> columns;
  for (std::size_t i = 0; i < key_.size(); i++) {
    if (distribution_is_key_ || distributes_[i]) columns.push_back(key_[i]);
  }
  return columns;
}

std::uint64_t RowShape::distributed_hash(Bytes key) const {
  KeyBuffer buffer;
  return joined_hash(key_hash(key), key_hash(distribution_key(key, buffer)));
}

// ---- columns

Bytes RowShape::stored(Bytes image, std::uint16_t column) const {
  const ColumnShape& s = columns_[column];
  if (s.added != 0) {
    const AddedValue v = added_value(tail_of(image), s.added);
    return v.there ? v.stored : s.column.old_rows ? Bytes(*s.column.old_rows) : Bytes();
  }
  if (s.variable) {
    const std::uint16_t start = start_of(image, s.slot);
    return image.substr(start, static_cast<std::size_t>(end_of(image, s.slot) - start));
  }
  if (is_null(image, column)) return {};
  return image.substr(s.slot, s.bytes);
}

Value RowShape::get(Bytes image, std::uint16_t column) const {
  if (is_null(image, column)) return Value::null();
  return from_stored(columns_[column].column, stored(image, column));
}

// ---- making

Error RowShape::encode_stored(std::span<const Value> values, Writer& image) const {
  if (values.size() != columns_.size()) return Error::bad_row_image;
  std::size_t total = heap_;
  for (std::size_t i = 0; i < originals(); i++) {
    const ColumnShape& s = columns_[i];
    const Value& v = values[i];
    if (v.is_null()) {
      if (s.null_bit == ColumnShape::kNotNull) return Error::null_in_not_null;
    } else if (s.variable) {
      if (!fits_variable(s.column, v)) return Error::value_out_of_range;
      total += v.bytes.size();
    }
  }
  if (total > limits::kRowBytesMax) return Error::row_too_large;
  const std::size_t start = image.size();
  char* out = image.extend(total);
  std::memset(out, 0, ends_);
  std::uint16_t end = heap_;
  for (std::uint16_t v = 0; v < variables_; v++) {
    const Bytes b = values[variable_[v]].bytes;
    const bool null = values[variable_[v]].is_null();
    if (!null && !b.empty()) std::memcpy(out + end, b.data(), b.size());
    if (!null) end = static_cast<std::uint16_t>(end + b.size());
    save(out + ends_ + 2 * v, end);
  }
  for (std::size_t i = 0; i < originals(); i++) {
    const ColumnShape& s = columns_[i];
    if (values[i].is_null()) {
      set_bit(out, s.null_bit, true);
    } else if (s.column.type == meta::Type::integer && values[i].kind == Value::Kind::int64 &&
               values[i].i == static_cast<std::int32_t>(values[i].i)) {
      save(out + s.slot, static_cast<std::int32_t>(values[i].i));
    } else if (!s.variable) {
      if (Error e = to_stored(s.column, values[i], out + s.slot); e != Error::ok) {
        image.truncate(start);
        return e;
      }
    }
  }
  Error e = added_ == 0 ? Error::ok : encode_added(values, image);
  if (e == Error::ok && image.size() - start > limits::kRowBytesMax) e = Error::row_too_large;
  if (e != Error::ok) image.truncate(start);
  return e;
}

Failure RowShape::explain(std::span<const Value> values, Error error) const {
  Writer unused;
  for (std::uint16_t c = 0; c < std::min(values.size(), columns_.size()); c++) {
    if (encode_patch(c, values[c], unused) != error) continue;
    if (error == Error::value_out_of_range) return out_of_range(columns_[c].column);
    if (error == Error::invalid_text) return invalid_text(columns_[c].column);
    const std::string column = "column '" + columns_[c].column.name + "'";
    return {error, error == Error::null_in_not_null ? column + " is not nullable"
                                                    : fmt::format("{}: {}", column, error_info(error).sentence)};
  }
  return {error, {}};
}

Error RowShape::encode_key(std::span<const Value> values, Writer& key) const {
  if (values.size() != key_.size()) return Error::bad_row_image;
  const std::size_t start = key.size();
  Error e = Error::ok;
  for (std::size_t i = 0; i < key_.size() && e == Error::ok; i++) {
    const ColumnShape& s = columns_[key_[i]];
    if (values[i].is_null()) {
      e = Error::null_in_not_null;
    } else if (!s.variable) {
      e = to_stored(s.column, values[i], key.extend(s.bytes));
    } else if (values[i].kind != Value::Kind::bytes || lacks_character(s, values[i].bytes)) {
      e = Error::value_out_of_range;
    } else if (values[i].bytes.size() <= s.bytes) {
      key.bytes16(values[i].bytes);
    } else if (const Bytes text = without_blanks(values[i].bytes);
               s.collator != nullptr && s.collator->pads() && text.size() <= s.bytes) {
      key.bytes16(text);
    } else {
      e = Error::value_out_of_range;
    }
  }
  if (e != Error::ok) key.truncate(start);
  return e;
}

Error RowShape::encode_patch(std::uint16_t column, const Value& value, Writer& patch) const {
  if (column >= columns_.size()) return Error::no_such_column;
  const ColumnShape& s = columns_[column];
  if (value.is_null() && !s.nullable) return Error::null_in_not_null;
  const std::size_t start = patch.size();
  patch.u16(column);
  patch.u8(value.is_null() ? 1 : 0);
  Error e = Error::ok;
  if (value.is_null()) {
    patch.u32(0);
  } else if (!s.variable) {
    patch.u32(s.bytes);
    e = to_stored(s.column, value, patch.extend(s.bytes));
  } else {
    Value stored = value;
    if (s.collator != nullptr && !value.reference) e = stored_text(s.column, &stored.bytes);
    if (e == Error::ok && !fits_variable(s.column, stored)) e = Error::value_out_of_range;
    if (e == Error::ok) patch.bytes32(stored.bytes);
  }
  if (e != Error::ok) patch.truncate(start);
  return e;
}

}  // namespace ndb::store
