#include "store/row_converter.h"

#include <cmath>
#include <cstring>
#include <forward_list>

#include "base/text.h"
#include "store/ascii.h"
#include "store/charset.h"
#include "store/domain.h"
#include "store/long_value.h"
#include "store/text.h"
#include "store/time_fraction.h"

namespace ndb::store {

namespace {
// The hidden key of a row whose table loses its primary key. Every writer, and a second cluster, finds the same one.
std::string hidden_key_from(const RowShape& shape, Bytes image) {
  KeyBuffer buffer;
  std::string key = shape.identity(shape.key_of(image, buffer));
  Writer hidden;
  hidden.u64(block_hash(key));
  hidden.u64(block_hash(key.insert(0, "hidden")));
  return std::string(hidden.view());
}

// MariaDB drops the blanks at the end that a narrower VARCHAR has no room for, unless both have the same layout.
Bytes without_surplus_blanks(const meta::Column& from, const meta::Column& to, Bytes text) {
  if (from.characters == 0 || to.characters == 0 || to.domain != meta::Domain::plain ||
      (from.collation == to.collation && (counted_bytes(from) > UINT8_MAX) == (counted_bytes(to) > UINT8_MAX)))
    return text;
  const Bytes fitting = prefix_of(to, text, to.characters);
  return without_blanks(text).size() <= fitting.size() ? fitting : text;
}

// client::LongTexts tests the characters of a value in parts.
Failure check_ascii(const meta::Column& from, const meta::Column& to, const Value& v) {
  if (!v.reference) {
    const bool is_text = from.type != meta::Type::decimal;
    return is_text && crosses_ascii(from, to) && !has_seven_bits(v.bytes) ? invalid_text(to) : Failure{};
  }
  const bool has_fitted = is_ascii(from) && from.size_limit != 0 && from.size_limit <= to.size_limit;
  if (!is_ascii(to) || to.size_limit == 0 || has_fitted) return {};
  return LongValue::of(v.bytes)->bytes <= to.size_limit ? Failure{} : out_of_range(to);
}

bool would_round_up(const meta::Column& to, Bytes text) {
  if (!has_fraction(to.type)) return false;
  const Bytes surplus = surplus_digits(text, to.scale);
  return !surplus.empty() && surplus.front() >= '5';
}

Failure too_many_digits(const meta::Column& to) {
  return {Error::value_out_of_range,
          fmt::format("column '{}': the type has too few digits for this fraction of a second; "
                      "cut it first, with UPDATE and CAST",
                      to.name)};
}
}  // namespace

RowConverter::RowConverter(const meta::Table& from, const meta::Table& to, Fractions fractions)
    : from_(*RowShape::make(from)), to_(*RowShape::make(to)), fractions_(fractions) {
  for (const meta::Column& c : to.columns) sources_.push_back(from.column(c.name));
}

// The common case, which needs no values: columns keep their types, or only integers change their size. False: this is
// another case, or the row does not fit; `out` may have grown.
bool RowConverter::copy_stored(Bytes image, Writer& out) const {
  const std::size_t start = out.size(), ends = start + to_.ends_offset();
  std::memset(out.extend(to_.heap_offset()), 0, to_.heap_offset());
  std::size_t variable = 0;
  for (std::size_t n = 0; n < sources_.size(); n++) {
    const auto i = static_cast<std::uint16_t>(n);
    const ColumnShape& c = to_.column(i);
    if (sources_[i] < 0 || c.added != 0 || c.dropped || is_long(c.column.type)) return false;
    const meta::Column& old = from_.column(source(i)).column;
    const bool integers = is_integer(old.type) && is_integer(c.column.type);
    if (!integers && !same_type(old, c.column)) return false;
    if (c.variable && c.slot != variable++) return false;  // the key's bytes come first
    if (from_.is_null(image, source(i))) {
      if (c.null_bit == ColumnShape::kNotNull) return false;
      char& bits = out.data()[start + c.null_bit / 8];
      bits = static_cast<char>(bits | 1 << c.null_bit % 8);
    } else if (old.type != c.column.type) {
      if (to_stored(c.column, from_.get(image, source(i)), out.data() + start + c.slot) != Error::ok) return false;
    } else if (const Bytes stored = from_.stored(image, source(i)); c.variable) {
      out.raw(stored);
    } else {
      std::memcpy(out.data() + start + c.slot, stored.data(), c.bytes);
    }
    if (c.variable) out.patch(ends + std::size_t{2} * c.slot, static_cast<std::uint16_t>(out.size() - start));
  }
  return out.size() - start <= limits::kRowBytesMax;
}

Failure RowConverter::convert(Bytes image, Writer& out, const Value* last) const {
  const std::size_t start = out.size();
  if (last == nullptr && copy_stored(image, out)) return {};
  out.truncate(start);
  std::vector<Value> values(sources_.size());
  std::forward_list<std::string> texts;
  for (std::uint16_t i = 0; i < values.size(); i++) {
    const meta::Column& to = to_.column(i).column;
    if (to_.column(i).dropped) {  // only a reference matters, since its parts have to be removed one day
      const Value old = sources_[i] < 0 ? Value() : from_.get(image, source(i));
      values[i] = old.reference && is_long(to.type) ? Value::of_reference(without_head(old.bytes)) : blank_value(to);
      continue;
    }
    Bytes text;
    if (sources_[i] >= 0) {
      const auto source = static_cast<std::uint16_t>(sources_[i]);
      const meta::Column& from = from_.column(source).column;
      values[i] = from_.get(image, source);
      if (values[i].reference && !is_long(to.type))
        return {Error::value_out_of_range,
                fmt::format("column '{}': a value that is stored in parts needs TEXT or BLOB", to.name)};
      if (values[i].reference && to.domain == meta::Domain::json && from.domain != to.domain)
        return {Error::value_out_of_range,
                fmt::format("column '{}': a value that is stored in parts cannot become JSON", to.name)};
      if (Failure f = values[i].kind == Value::Kind::bytes ? check_ascii(from, to, values[i]) : Failure{}) return f;
      if (values[i].is_null() || values[i].reference || same_type(from, to) ||
          (is_integer(from.type) && is_integer(to.type)))
        continue;
      if (from.domain == meta::Domain::enumeration && to.domain == from.domain &&
          values[i].bytes == error_member(from.members)) {
        values[i].bytes = error_member(to.members);
        continue;
      }
      value_to_text(from, values[i], &texts.emplace_front());
      const Value& v = values[i];
      if (v.kind == Value::Kind::float64 && is_integer(to.type) && v.d == std::floor(v.d))
        texts.front() = fmt::format("{:.0f}", v.d);  // not "1e+05"
      text = without_surplus_blanks(from, to, texts.front());
      // "5.00" is an integer, and "2026-01-01 00:00:00" a date.
      const std::size_t rest = is_integer(to.type)           ? text.find('.')
                               : to.type == meta::Type::date ? text.find(' ')
                                                             : Bytes::npos;
      if (text.find_first_not_of("0.: ", rest) == Bytes::npos) text = text.substr(0, rest);
      if (fractions_ == Fractions::unambiguous && would_round_up(to, text)) return too_many_digits(to);
      if (fractions_ == Fractions::cut) text = cut_fraction(to, text, &texts.emplace_front());
    } else if (to.hidden) {
      text = texts.emplace_front(hidden_key_from(from_, image));
    } else if (to.default_value && to_.column(i).added == 0) {
      text = *to.default_value;
    } else {
      if (to.old_rows) values[i] = from_stored(to, *to.old_rows);
      continue;
    }
    if (const Error e = value_from_text(to, text, &values[i], &texts.emplace_front()); e != Error::ok)
      return {e, fmt::format("column '{}': the value does not fit the type", to.name)};
  }
  if (last != nullptr) values.back() = *last;
  const Error e = to_.encode(values, out);
  return e == Error::ok ? Failure{} : to_.explain(values, e);
}

std::string key_text(const meta::Table& t, const RowShape& shape, Bytes key) {
  std::string text;
  for (const std::uint16_t c : t.primary_key) {
    const meta::Column& column = t.columns[c];
    const Value v = shape.next_of_key(key, c);
    const char* quote = column.type <= meta::Type::decimal || is_binary(column.type) ? "" : "'";
    text.append(text.empty() ? "(" : ", ").append(quote);
    std::string value;
    is_binary(column.type) ? put_hex(v.bytes, &value) : value_to_text(column, v, &value);
    for (const char x : value) text.append(x == '\'' ? 2 : 1, x);  // different keys have different texts
    text += quote;
  }
  return text + ")";
}

}  // namespace ndb::store
