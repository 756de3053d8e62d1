#include "store/sort_order.h"

#include <bit>
#include <cstring>

#include "meta/ties.h"
#include "store/key_collator.h"
#include "store/long_value.h"

namespace ndb::store {

namespace {

using meta::Type;

// Big-endian. `turned`: bits that are turned over.
char* write_number(Bytes stored, std::uint64_t turned, char* to) {
  std::uint64_t v = 0;
  std::memcpy(&v, stored.data(), stored.size());
  v = __builtin_bswap64((v ^ turned) << (64 - 8 * stored.size()));
  std::memcpy(to, &v, stored.size());
  return to + stored.size();
}

char* write_compact(Bytes stored, bool is_signed, char* to) {
  const auto v = load<std::uint64_t>(stored.data());
  const bool negative = is_signed && v >> 63 != 0;
  const auto bytes = static_cast<unsigned>(std::bit_width(negative ? ~v : v) + 7) / 8;
  *to++ = static_cast<char>(negative ? 0x7f - bytes : 0x80 + bytes);
  return bytes == 0 ? to : write_number(stored.substr(0, bytes), 0, to);
}

std::vector<meta::OrderedIndex::Part> all_parts(const meta::OrderedIndex& index, const RowShape& shape) {
  std::vector<meta::OrderedIndex::Part> parts = index.parts;
  if (index.ends_with_key()) std::ranges::copy(key_suffix(index, shape.key_columns()), std::back_inserter(parts));
  return parts;
}

char* write_text(Bytes text, char* to) {
  for (const char c : text) {
    *to++ = c;
    if (c == 0) *to++ = '\xff';
  }
  *to++ = 0;
  *to++ = 1;
  return to;
}

// A collator cuts by weights, as it writes the key.
Bytes cut_for_index(const meta::Column& c, Bytes value, std::size_t prefix) {
  if (c.collation != meta::Collation::none) return value;
  return (c.type == Type::character ? without_blanks(value) : value).substr(0, prefix);
}

}  // namespace

SortOrder::SortOrder(const meta::OrderedIndex& index, const RowShape& shape)
    : shape_(shape), id_(index.id), columns_(index.parts.size()) {
  std::size_t longest = sizeof(std::uint64_t);
  for (std::uint16_t c = 0; c < shape.columns(); c++) {
    const ColumnShape& s = shape.column(c);
    if (s.in_key) longest += s.bytes + (s.variable ? 2u : 0u);
  }
  for (const meta::OrderedIndex::Part& part : all_parts(index, shape)) {
    const ColumnShape& c = shape.column(part.column);
    Part p;
    p.column = part.column;
    p.descending = part.descending;
    p.nullable = c.nullable;
    p.bytes = static_cast<std::uint8_t>(c.bytes);
    switch (c.column.type) {
      case Type::tinyint:
      case Type::smallint:
      case Type::mediumint:
      case Type::integer:
      case Type::bigint:
      case Type::date:
      case Type::time:
      case Type::datetime:
      case Type::timestamp:
        p.form = Form::signed_integer;
        break;
      case Type::float32:
      case Type::float64:
        p.form = Form::real;
        break;
      case Type::decimal:
      case Type::binary:
        p.form = Form::fixed;
        break;
      case Type::character:
      case Type::varchar:
      case Type::varbinary:
      case Type::text:
      case Type::blob:
        p.form = Form::text;
        p.blanks = c.column.type == Type::character && part.prefix == 0;
        break;
      default:
        p.form = Form::unsigned_integer;
    }
    p.compact = parts_.size() >= columns_ && is_integer(c.column.type) && c.bytes == sizeof(std::uint64_t);
    p.prefix = part.prefix;
    p.collator = key_collator(c);
    if (p.collator != nullptr) p.form = Form::collated;
    plain_ = plain_ && p.prefix == 0 && p.collator == nullptr;
    longest += bytes_max(p, c.bytes);
    parts_.push_back(p);
  }
  plain_ = plain_ && !shape.key_is_collated() && longest <= sizeof(SortBuffer::bytes);
}

std::size_t SortOrder::bytes_max(const Part& p, std::size_t stored_bytes) {
  constexpr std::size_t kWeightBytesMax = 4;
  if (p.prefix != 0) return kWeightBytesMax * p.prefix + 3;
  return p.collator != nullptr ? Collator::key_bytes_max(stored_bytes) + 1 : 2 * stored_bytes + 3;
}

char* SortOrder::write(const Part& p, bool null, Bytes stored, char* to) {
  if (p.compact) return write_compact(stored, p.form == Form::signed_integer, to);
  char* const begin = to;
  if (p.nullable) *to++ = null ? 0 : 1;
  if (!null) {
    const auto sign = [&] { return std::uint64_t{1} << (8 * p.bytes - 1); };
    switch (p.form) {
      case Form::unsigned_integer:
        to = write_number(stored, 0, to);
        break;
      case Form::signed_integer:
        to = write_number(stored, sign(), to);
        break;
      case Form::real: {
        const bool negative = (stored.back() & '\x80') != 0;
        to = write_number(stored, negative ? ~std::uint64_t{0} : sign(), to);
        break;
      }
      case Form::fixed:
        std::memcpy(to, stored.data(), stored.size());
        to += stored.size();
        break;
      case Form::text:
        to = write_text(p.blanks ? without_blanks(stored) : stored, to);
        break;
      case Form::collated:
        to = p.collator->write_key(stored, to, p.prefix == 0 ? SIZE_MAX : p.prefix);
        break;
    }
  }
  for (char* c = begin; p.descending && c < to; c++) *c = static_cast<char>(~*c);
  return to;
}

// What write() takes for a column of a row.
Bytes SortOrder::indexed(const Part& p, Bytes image) const {
  const Bytes stored = shape_.stored(image, p.column);
  if (p.prefix == 0) return stored;
  const meta::Column& c = shape_.column(p.column).column;
  return cut_for_index(c, is_long(c.type) ? head_of(stored) : stored, p.prefix);
}

// The first columns, and with a hash the rest of the sort key.
Bytes SortOrder::any_key(Bytes image, std::size_t columns, const std::uint64_t* hash, SortBuffer& buffer) const {
  KeyBuffer gathered;
  const Bytes key = hash == nullptr ? Bytes() : shape_.key_of(image, gathered);
  std::size_t room = sizeof *hash + RowShape::identity_bytes_max(key);
  for (const Part& p : std::span(parts_).first(columns)) room += bytes_max(p, shape_.stored(image, p.column).size());
  if (room > sizeof buffer.bytes) buffer.more = std::make_unique_for_overwrite<char[]>(room);
  char* const begin = room > sizeof buffer.bytes ? buffer.more.get() : buffer.bytes;
  char* to = begin;
  for (const Part& p : std::span(parts_).first(columns))
    to = write(p, p.nullable && shape_.is_null(image, p.column), indexed(p, image), to);
  if (hash != nullptr) {
    save(to, __builtin_bswap64(*hash));
    to = shape_.write_identity(key, to + sizeof *hash);
  }
  return {begin, static_cast<std::size_t>(to - begin)};
}

Bytes SortOrder::beginning(Bytes image, std::size_t columns, SortBuffer& buffer) const {
  if (!plain_) return any_key(image, columns, nullptr, buffer);
  char* to = buffer.bytes;
  for (std::size_t n = 0; n < columns; n++) {
    const Part& p = parts_[n];
    const bool null = p.nullable && shape_.is_null(image, p.column);
    to = write(p, null, null ? Bytes() : shape_.stored(image, p.column), to);
  }
  return {buffer.bytes, static_cast<std::size_t>(to - buffer.bytes)};
}

Bytes SortOrder::sort_key(Bytes image, std::uint64_t hash, SortBuffer& buffer) const {
  if (ends_with_key()) return beginning(image, parts_.size(), buffer);
  if (!plain_) return any_key(image, parts_.size(), &hash, buffer);
  char* to = buffer.bytes + beginning(image, parts_.size(), buffer).size();
  save(to, __builtin_bswap64(hash));
  to += sizeof hash;
  KeyBuffer gathered;
  const Bytes key = shape_.key_of(image, gathered);
  std::memcpy(to, key.data(), key.size());
  to += key.size();
  return {buffer.bytes, static_cast<std::size_t>(to - buffer.bytes)};
}

Error SortOrder::append(std::size_t n, const Value& v, std::string* key) const {
  Part p = parts_[n];
  const ColumnShape& c = shape_.column(p.column);
  p.collator = c.collator;  // a character that the column lacks equals none that it has
  if (v.is_null() && !p.nullable) return Error::null_in_not_null;
  std::string fixed;
  Bytes stored = v.bytes;
  const std::size_t longest = p.prefix != 0 ? SIZE_MAX : p.collator != nullptr ? limits::kSortKeyBytesMax : c.bytes;
  if (!v.is_null() && !c.variable) {
    fixed.resize(c.bytes);
    if (Error e = to_stored(c.column, v, fixed.data()); e != Error::ok) return e;
    stored = fixed;
  } else if (!v.is_null() && (v.kind != Value::Kind::bytes || stored.size() > longest)) {
    return Error::value_out_of_range;
  }
  if (p.prefix != 0) stored = cut_for_index(c.column, stored, p.prefix);
  const std::size_t before = key->size();
  key->resize(before + bytes_max(p, stored.size()));
  const auto end = static_cast<std::size_t>(write(p, v.is_null(), stored, key->data() + before) - key->data());
  key->resize(end <= limits::kSortKeyBytesMax ? end : before);
  return end <= limits::kSortKeyBytesMax ? Error::ok : Error::value_out_of_range;
}

// Of two rows whose stored forms differ.
bool SortOrder::same_otherwise(const Part& p, Bytes a, Bytes b) const {
  if (p.prefix == 0) return p.collator != nullptr && p.collator->compare(indexed(p, a), indexed(p, b)) == 0;
  const auto written = [&](Bytes image) {
    std::string key(bytes_max(p, 0), '\0');
    key.resize(static_cast<std::size_t>(write(p, false, indexed(p, image), key.data()) - key.data()));
    return key;
  };
  return written(a) == written(b);
}

std::size_t SortOrder::equal_columns(Bytes a, Bytes b) const {
  std::size_t n = 0;
  for (; n < columns_; n++) {
    const Part& p = parts_[n];
    const bool null = p.nullable && shape_.is_null(a, p.column);
    if (p.nullable && null != shape_.is_null(b, p.column)) break;
    if (!null && shape_.stored(a, p.column) != shape_.stored(b, p.column) && (plain_ || !same_otherwise(p, a, b)))
      break;
  }
  return n;
}

}  // namespace ndb::store
