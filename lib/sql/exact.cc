#include "sql/exact.h"

#include "store/text.h"
#include "store/decimal.h"
#include "store/time_fraction.h"

namespace ndb::sql {

namespace {

constexpr int kMicroDigits = 6;
constexpr std::int64_t kDaySeconds = 86'400;

meta::Column column_of(meta::Type type, int digits) {
  meta::Column c;
  c.type = type;
  c.scale = static_cast<std::uint8_t>(std::min(digits, kMicroDigits));
  return c;
}

std::optional<std::int64_t> microseconds(const Number& n, int digits) {
  const auto rounded = n.rounded(std::min(digits, kMicroDigits));
  const auto us = rounded ? Number::multiply(*rounded, Number(1'000'000)) : std::nullopt;
  return us ? us->to_int64() : std::nullopt;
}

// The stored form of a decimal is a big-endian integer with its sign bit turned over.
std::int64_t small_decimal(Bytes stored) {
  std::int64_t v = static_cast<unsigned char>(stored[0]) < 0x80 ? -1 : 0;
  for (std::size_t i = 0; i < stored.size(); i++) {
    v = v << 8 | (static_cast<unsigned char>(stored[i]) ^ (i == 0 ? 0x80 : 0));
  }
  return v;
}

// The reverse, for a number that needs no rounding. False: it may still fit.
template <class Exact>
bool store_small_decimal(const meta::Column& c, const Exact& n, std::string* stored) {
  const auto v = c.precision <= 18 ? n.unscaled(c.scale) : std::nullopt;
  if (!v) return false;
  std::int64_t limit = 1;
  for (int i = 0; i < c.precision; i++) limit *= 10;
  if (*v >= limit || *v <= -limit) return false;
  const std::size_t bytes = store::decimal_bytes(c.precision);
  const std::uint64_t high = (static_cast<std::uint64_t>(*v) << (64 - 8 * bytes)) ^ (std::uint64_t{1} << 63);
  const std::uint64_t big_endian = __builtin_bswap64(high);
  stored->assign(reinterpret_cast<const char*>(&big_endian), bytes);
  return true;
}

}  // namespace

ValueType type_of(const meta::Column& c) {
  switch (c.type) {
    case meta::Type::ubigint:
      return {Kind::whole};
    case meta::Type::bit:
      return {c.length > 63 ? Kind::whole : Kind::integer};
    case meta::Type::decimal:
      return {Kind::decimal, c.scale};
    case meta::Type::time:
      return {Kind::time, c.scale};
    case meta::Type::date:
      return {Kind::date};
    case meta::Type::datetime:
    case meta::Type::timestamp:
      return {Kind::datetime, c.scale};
    case meta::Type::float32:
    case meta::Type::float64:
      return {Kind::any};
    case meta::Type::character:
    case meta::Type::varchar:
    case meta::Type::text:
    case meta::Type::binary:
    case meta::Type::varbinary:
    case meta::Type::blob:
      return {Kind::text};
    default:
      return {Kind::integer};
  }
}

std::string_view name_of(Kind kind) {
  switch (kind) {
    case Kind::whole:
      return "BIGINT UNSIGNED";
    case Kind::decimal:
      return "DECIMAL";
    case Kind::time:
      return "TIME";
    case Kind::date:
      return "DATE";
    case Kind::datetime:
      return "DATETIME";
    case Kind::integer:
      return "INT";
    case Kind::text:
      return "TEXT";
    case Kind::any:
      break;
  }
  return "value";
}

std::optional<Number> exact_from_text(Kind kind, Bytes text) {
  if (kind == Kind::whole || kind == Kind::decimal) return Number::parse(text);
  // A date has the form of a time of day with nothing behind it; a Z is allowed.
  const meta::Column c = column_of(kind == Kind::time ? meta::Type::time : meta::Type::timestamp, kMicroDigits);
  store::Value v;
  std::string scratch, cut;
  if (store::value_from_text(c, store::cut_fraction(c, text, &cut), &v, &scratch) != Error::ok) return {};
  return Number::scaled(v.i, kMicroDigits);
}

std::string exact_to_text(ValueType type, const Number& n) {
  if (type.number()) return n.text(type.digits);
  // A sum of times may be longer than a TIME; what has no microseconds is printed as seconds.
  const int digits = std::max(type.digits, n.digits());
  const auto us = microseconds(n, digits);
  if (!us) return n.text(type.digits);
  std::string out;
  if (type.kind == Kind::date && *us % (kDaySeconds * 1'000'000) == 0) {
    store::value_to_text(column_of(meta::Type::date, 0), store::Value::of_int(*us / (kDaySeconds * 1'000'000)), &out);
  } else {
    const meta::Type t = type.kind == Kind::time ? meta::Type::time : meta::Type::datetime;
    store::value_to_text(column_of(t, digits), store::Value::of_int(*us), &out);
  }
  return out;
}

std::optional<Number> cut_time(Kind kind, const Number& seconds, int digits) {
  const int kept = std::clamp(digits, 0, kMicroDigits);
  const std::optional<Number> nearest = seconds.rounded(kept);
  const std::optional<Number> rest = nearest ? Number::add(seconds, -*nearest) : std::nullopt;
  if (!rest || rest->zero()) return nearest;
  const bool goes_up = kind == Kind::time && seconds.negative();
  if (rest->negative() == goes_up) return nearest;
  return Number::add(*nearest, Number::scaled(goes_up ? 1 : -1, kept));
}

std::optional<Nanos> nanos_of_decimal(const meta::Column& c, Bytes stored) {
  return stored.size() <= sizeof(std::int64_t) ? Nanos::scaled(small_decimal(stored), c.scale) : std::nullopt;
}

bool store_decimal(const meta::Column& c, Nanos n, std::string* stored) { return store_small_decimal(c, n, stored); }

Number exact_from_stored(const meta::Column& c, const store::Value& v) {
  if (c.type == meta::Type::decimal) {
    if (v.bytes.size() <= sizeof(std::int64_t) && c.scale <= 18) return Number::scaled(small_decimal(v.bytes), c.scale);
    return Number::parse(store::decimal_to_text(v.bytes, c.scale)).value_or(Number{});
  }
  if (v.kind == store::Value::Kind::uint64) return Number::of_unsigned(v.u);
  return c.type == meta::Type::date ? Number(v.i * kDaySeconds) : Number::scaled(v.i, kMicroDigits);
}

Error exact_to_stored(const meta::Column& c, const Number& n, store::Value* v, std::string* scratch) {
  if (c.type == meta::Type::decimal) {
    if (!store_small_decimal(c, n, scratch)) return store::value_from_text(c, n.text(0), v, scratch);
    *v = store::Value::of_bytes(*scratch);
    return Error::ok;
  }
  if (c.type == meta::Type::ubigint || c.type == meta::Type::bit) {
    const auto whole = n.to_uint64();
    *v = store::Value::of_uint(whole.value_or(0));
    return whole ? Error::ok : Error::value_out_of_range;
  }
  const auto cut = cut_time(type_of(c).kind, n, c.scale);
  const auto us = cut ? microseconds(*cut, c.scale) : std::nullopt;
  if (!us) return Error::value_out_of_range;
  constexpr std::int64_t kDay = kDaySeconds * 1'000'000;
  if (c.type == meta::Type::date && *us % kDay != 0) return Error::value_out_of_range;
  *v = store::Value::of_int(c.type == meta::Type::date ? *us / kDay : *us);
  return Error::ok;
}

}  // namespace ndb::sql
