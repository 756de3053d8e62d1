#include "store/value.h"

#include <charconv>
#include <cmath>
#include <limits>

#include "base/text.h"
#include "env/limits.h"
#include "store/ascii.h"
#include "store/charset.h"
#include "store/decimal.h"
#include "store/domain.h"
#include "store/long_value.h"

namespace ndb::store {
namespace {

using meta::Type;

constexpr std::int64_t kDayMicroseconds = 86'400'000'000;
constexpr std::int64_t kLastDay = 2'932'896;          // 9999-12-31
constexpr std::int64_t kTimeMax = 3'020'399'999'999;  // 838:59:59.999999

// How an integer type is stored and what it may hold. bytes = 0: no integer.
struct IntegerForm {
  unsigned bytes = 0;
  bool is_signed = false;
  std::int64_t min = 0;
  std::uint64_t max = 0;
};

constexpr IntegerForm signed_form(unsigned bytes, std::int64_t min, std::int64_t max) {
  return {bytes, true, min, static_cast<std::uint64_t>(max)};
}

IntegerForm integer_form(const meta::Column& c) {
  switch (c.type) {
    case Type::tinyint:
      return signed_form(1, INT8_MIN, INT8_MAX);
    case Type::utinyint:
      return {1, false, 0, UINT8_MAX};
    case Type::smallint:
      return signed_form(2, INT16_MIN, INT16_MAX);
    case Type::usmallint:
      return {2, false, 0, UINT16_MAX};
    case Type::mediumint:
      return signed_form(3, -8'388'608, 8'388'607);
    case Type::umediumint:
      return {3, false, 0, 16'777'215};
    case Type::integer:
      return signed_form(4, INT32_MIN, INT32_MAX);
    case Type::uinteger:
      return {4, false, 0, UINT32_MAX};
    case Type::bigint:
      return signed_form(8, INT64_MIN, INT64_MAX);
    case Type::ubigint:
      return {8, false, 0, UINT64_MAX};
    case Type::date:
      return signed_form(4, kZeroDate, kLastDay);
    case Type::time:
      return signed_form(8, -kTimeMax, kTimeMax);
    case Type::datetime:
    case Type::timestamp:
      return signed_form(8, kZeroDate * kDayMicroseconds, (kLastDay + 1) * kDayMicroseconds - 1);
    case Type::year:
      return {2, false, 0, 2155};
    case Type::bit:
      return {(c.length + 7) / 8, false, 0, c.length >= 64 ? UINT64_MAX : (std::uint64_t{1} << c.length) - 1};
    default:
      return {};
  }
}

bool holds(const meta::Column& c, const IntegerForm& f, std::uint64_t bits) {
  if (f.is_signed) {
    auto v = static_cast<std::int64_t>(bits);
    if (c.type == Type::timestamp && v < 0) return v == f.min;
    return v >= f.min && v <= static_cast<std::int64_t>(f.max);
  }
  if (c.type == Type::year && bits != 0 && bits < 1901) return false;
  return bits <= f.max;
}

std::uint64_t load_integer(const IntegerForm& f, const char* p) {
  std::uint64_t v = 0;
  if (f.bytes == sizeof v) return load<std::uint64_t>(p);
  if (f.bytes == sizeof(std::uint32_t)) {  // a copy of an unknown size would pass through memory
    v = load<std::uint32_t>(p);
  } else {
    for (unsigned byte = f.bytes; byte-- > 0;) v = v << 8 | static_cast<unsigned char>(p[byte]);
  }
  if (f.is_signed) {
    const unsigned shift = 64 - 8 * f.bytes;
    v = static_cast<std::uint64_t>(static_cast<std::int64_t>(v << shift) >> shift);
  }
  return v;
}

Error integer_to_stored(const meta::Column& c, const IntegerForm& f, const Value& v, char* out) {
  std::uint64_t bits = v.u;
  if (v.kind == Value::Kind::int64) {
    if (!f.is_signed && v.i < 0) return Error::value_out_of_range;
    bits = static_cast<std::uint64_t>(v.i);
  } else if (v.kind == Value::Kind::uint64) {
    if (f.is_signed && v.u > INT64_MAX) return Error::value_out_of_range;
  } else {
    return Error::value_out_of_range;
  }
  if (!holds(c, f, bits)) return Error::value_out_of_range;
  std::memcpy(out, &bits, f.bytes);
  return Error::ok;
}

Error float_to_stored(const meta::Column& c, const Value& v, char* out) {
  double d = v.d;
  if (v.kind == Value::Kind::int64) d = static_cast<double>(v.i);
  if (v.kind == Value::Kind::uint64) d = static_cast<double>(v.u);
  if (v.kind == Value::Kind::bytes || v.kind == Value::Kind::null) return Error::value_out_of_range;
  if (!std::isfinite(d)) return Error::value_out_of_range;
  d += 0.0;  // no negative zero: equal rows are equal bytes
  if (c.type == Type::float64) {
    save(out, d);
    return Error::ok;
  }
  if (std::fabs(d) >= 0x1.ffffffp127) return Error::value_out_of_range;  // would round to infinity
  save(out, static_cast<float>(d) + 0.0f);
  return Error::ok;
}

Error decimal_to_stored(const meta::Column& c, const Value& v, char* out) {
  char digits[24];
  std::to_chars_result r{};
  switch (v.kind) {
    case Value::Kind::int64:
      r = std::to_chars(digits, digits + sizeof digits, v.i);
      break;
    case Value::Kind::uint64:
      r = std::to_chars(digits, digits + sizeof digits, v.u);
      break;
    case Value::Kind::bytes:
      if (!valid_stored(c, v.bytes)) return Error::value_out_of_range;
      std::memcpy(out, v.bytes.data(), v.bytes.size());
      return Error::ok;
    default:
      return Error::value_out_of_range;
  }
  std::string stored;
  Bytes text(digits, static_cast<std::size_t>(r.ptr - digits));
  if (Error e = decimal_from_text(text, c.precision, c.scale, &stored); e != Error::ok) return e;
  std::memcpy(out, stored.data(), stored.size());
  return Error::ok;
}

bool fits_with_escapes(const meta::Column& c, Bytes text) {
  return text.size() <= length_with_escapes(c) && characters_in(text) <= c.length;
}

}  // namespace

bool fits_variable(const meta::Column& c, const Value& v) {
  if (v.kind != Value::Kind::bytes || (is_restricted(c) && !in_domain(c, v))) return false;
  if (!is_long(c.type)) return (v.bytes.size() <= c.length || fits_with_escapes(c, v.bytes)) && !v.reference;
  return v.bytes.size() <= limits::kRowBytesMax && v.reference == LongValue::of(v.bytes).has_value();
}

bool too_precise(const meta::Column& c, const Value& v) {
  if (c.type != Type::time && c.type != Type::datetime && c.type != Type::timestamp) return false;
  std::int64_t step = 1;
  for (unsigned digits = c.scale; digits < 6; digits++) step *= 10;
  return (v.kind == Value::Kind::int64 || v.kind == Value::Kind::uint64) && v.i % step != 0;
}

std::string what_it_takes(const meta::Column& c) {
  if (is_restricted(c)) return what_domain_takes(c);
  const std::string seconds = c.scale == 0 ? "SS" : "SS." + std::string(c.scale, 'f');
  switch (c.type) {
    case Type::float32:
    case Type::float64:
      return "it takes a finite number";
    case Type::decimal:
      return fmt::format("it takes a decimal of {} digits before the point and {} after it", c.precision - c.scale,
                         +c.scale);
    case Type::date:
      return "it takes a date as YYYY-MM-DD";
    case Type::time:
      return "it takes a time as HH:MM:" + seconds;
    case Type::datetime:
      return "it takes a time as YYYY-MM-DD HH:MM:" + seconds + ", without a zone";
    case Type::timestamp:
      return "it takes a time since 1970 as YYYY-MM-DD HH:MM:" + seconds + ", in UTC";
    case Type::year:
      return "it takes a year from 1901 to 2155";
    default:
      break;
  }
  const IntegerForm f = integer_form(c);
  if (f.bytes != 0) return fmt::format("it takes an integer from {} to {}", f.min, f.max);
  if (c.characters != 0) return fmt::format("it takes at most {} characters", c.characters);
  return is_long(c.type) ? "it takes a text or bytes" : fmt::format("it takes at most {} bytes", c.length);
}

Failure out_of_range(const meta::Column& c) {
  return {Error::value_out_of_range,
          fmt::format("column '{}': {}; {}", c.name, error_info(Error::value_out_of_range).sentence, what_it_takes(c))};
}

bool is_variable(meta::Type type) {
  return type == Type::varchar || type == Type::varbinary || type == Type::text || type == Type::blob;
}

std::uint32_t stored_bytes(const meta::Column& c) {
  switch (c.type) {
    case Type::float32:
      return 4;
    case Type::float64:
      return 8;
    case Type::decimal:
      if (c.scale > c.precision) return 0;
      return decimal_bytes(c.precision);
    case Type::character:
    case Type::varchar:
    case Type::binary:
    case Type::varbinary:
      return c.length <= limits::kRowBytesMax ? length_with_escapes(c) : 0;
    case Type::text:
    case Type::blob:
      return limits::kRowBytesMax;
    case Type::bit:
      return c.length >= 1 && c.length <= 64 ? (c.length + 7) / 8 : 0;
    default:
      return integer_form(c).bytes;
  }
}

Error to_stored(const meta::Column& c, const Value& v, char* out) {
  switch (c.type) {
    case Type::float32:
    case Type::float64:
      return float_to_stored(c, v, out);
    case Type::decimal:
      return decimal_to_stored(c, v, out);
    case Type::character:
    case Type::binary: {
      if (v.kind != Value::Kind::bytes || v.reference) return Error::value_out_of_range;
      Bytes b = v.bytes;
      if (c.type == Type::character) b = without_blanks(b);
      if (b.size() > c.length) return Error::value_out_of_range;
      if (!b.empty()) std::memcpy(out, b.data(), b.size());
      std::memset(out + b.size(), c.type == Type::character ? ' ' : 0, c.length - b.size());
      return Error::ok;
    }
    default:
      return integer_to_stored(c, integer_form(c), v, out);
  }
}

Value from_stored(const meta::Column& c, Bytes s) {
  switch (c.type) {
    case Type::float32:
      return Value::of_double(static_cast<double>(load<float>(s.data())));
    case Type::float64:
      return Value::of_double(load<double>(s.data()));
    case Type::character:
      return Value::of_bytes(without_blanks(s));
    case Type::decimal:
    case Type::binary:
    case Type::varchar:
    case Type::varbinary:
      return Value::of_bytes(s);
    case Type::text:
    case Type::blob:
      return LongValue::of(s) ? Value::of_reference(s) : Value::of_bytes(s);
    default:
      break;
  }
  const IntegerForm f = integer_form(c);
  const std::uint64_t bits = load_integer(f, s.data());
  return f.is_signed ? Value::of_int(static_cast<std::int64_t>(bits)) : Value::of_uint(bits);
}

bool valid_stored(const meta::Column& c, Bytes s) {
  if (c.collation != meta::Collation::none && !(is_long(c.type) && LongValue::of(s))) {
    Bytes text = s;
    return s.size() <= stored_bytes(c) && stored_text(c, &text) == Error::ok && text.size() == s.size();
  }
  if (is_variable(c.type)) return s.size() <= stored_bytes(c);
  if (s.size() != stored_bytes(c)) return false;
  switch (c.type) {
    case Type::float32: {
      const auto f = load<float>(s.data());
      return std::isfinite(f) && !(f == 0 && std::signbit(f));
    }
    case Type::float64: {
      const auto d = load<double>(s.data());
      return std::isfinite(d) && !(d == 0 && std::signbit(d));
    }
    case Type::decimal:
      return decimal_in_range(s, c.precision);
    case Type::character:
    case Type::binary:
      return true;
    default:
      break;
  }
  const IntegerForm f = integer_form(c);
  return holds(c, f, load_integer(f, s.data()));
}

}  // namespace ndb::store
