#include "sql/convert.h"

#include <charconv>
#include <cmath>
#include <limits>

#include "store/collator.h"
#include "store/text.h"
#include "store/time_fraction.h"
#include "sql/exact.h"

namespace ndb::sql {

using meta::Type;

namespace {

Bytes text_of(sqlite3_value* v) {
  const auto* t = reinterpret_cast<const char*>(sqlite3_value_text(v));
  return {t, static_cast<std::size_t>(sqlite3_value_bytes(v))};
}
Bytes blob_of(sqlite3_value* v) {
  const auto* t = static_cast<const char*>(sqlite3_value_blob(v));
  return {t, static_cast<std::size_t>(sqlite3_value_bytes(v))};
}

bool is_bytes(Type t) {
  return t == Type::character || t == Type::varchar || t == Type::text || t == Type::binary || t == Type::varbinary ||
         t == Type::blob;
}

}  // namespace

Error from_sqlite(const meta::Column& c, sqlite3_value* v, store::Value* out, std::string* scratch) {
  const int kind = sqlite3_value_type(v);
  if (kind == SQLITE_NULL) {
    *out = store::Value::null();
    return Error::ok;
  }
  if (kind == SQLITE_INTEGER && is_plain_integer(c.type)) {
    *out = store::Value::of_int(sqlite3_value_int64(v));
    return Error::ok;
  }
  if (is_bytes(c.type)) {
    *out = store::Value::of_bytes(kind == SQLITE_BLOB ? blob_of(v) : text_of(v));
    return Error::ok;
  }
  if (c.type == Type::decimal && kind == SQLITE_BLOB) {
    if (const auto small = Nanos::decoded(blob_of(v)); small && store_decimal(c, *small, scratch)) {
      *out = store::Value::of_bytes(*scratch);
      return Error::ok;
    }
    const auto n = Number::decoded(blob_of(v));
    return n ? exact_to_stored(c, *n, out, scratch) : Error::value_out_of_range;
  }
  const ValueType type = type_of(c);
  if (type.exact() && (kind == SQLITE_BLOB || (type.number() && kind == SQLITE_FLOAT))) {
    const auto n = kind == SQLITE_BLOB ? Number::decoded(blob_of(v)) : Number::of_double(sqlite3_value_double(v));
    return n ? exact_to_stored(c, *n, out, scratch) : Error::value_out_of_range;
  }
  if (kind == SQLITE_TEXT || kind == SQLITE_BLOB) {
    std::string cut;
    const Bytes text = store::cut_fraction(c, text_of(v), &cut);
    const Error e = store::value_from_text(c, text, out, scratch);
    if (e == Error::ok || kind == SQLITE_BLOB || type.exact()) return e;
    if (const auto n = type.kind == Kind::integer ? Number::parse(text_of(v)) : std::nullopt) {  // a DOUBLE would round
      *out = store::Value::of_int(n->to_int64().value_or(0));
      return n->to_int64() ? Error::ok : e;
    }
    sqlite3_value* number = sqlite3_value_dup(v);  // '10.0', '1e1', ' 10'
    const bool is_number = number != nullptr && sqlite3_value_numeric_type(number) != SQLITE_TEXT;
    const Error result = is_number ? from_sqlite(c, number, out, scratch) : e;
    sqlite3_value_free(number);
    return result;
  }
  if (type.exact() && !type.number()) return Error::value_out_of_range;
  if (kind == SQLITE_INTEGER) {
    *out = store::Value::of_int(sqlite3_value_int64(v));
    return Error::ok;
  }
  const double d = sqlite3_value_double(v);
  if (c.type == Type::float32 || c.type == Type::float64) {
    *out = store::Value::of_double(d);
    return Error::ok;
  }
  if (d != std::floor(d) || std::fabs(d) > kWholeDoubleMax) return Error::value_out_of_range;  // 1.5 is no integer
  *out = store::Value::of_int(static_cast<std::int64_t>(d));
  return Error::ok;
}

void to_sqlite(const meta::Column& c, const store::Value& v, sqlite3_context* ctx) {
  if (v.is_null()) return sqlite3_result_null(ctx);
  if (is_plain_integer(c.type)) return sqlite3_result_int64(ctx, v.i);
  if (const auto small = c.type == Type::decimal ? nanos_of_decimal(c, v.bytes) : std::nullopt) {
    const Nanos::Encoded n = small->encoded();
    return sqlite3_result_blob(ctx, n.bytes, n.size, SQLITE_TRANSIENT);
  }
  if (c.type == Type::decimal || (!is_bytes(c.type) && type_of(c).exact())) {
    const std::string n = exact_from_stored(c, v).encoded();
    return sqlite3_result_blob(ctx, n.data(), static_cast<int>(n.size()), SQLITE_TRANSIENT);
  }
  switch (v.kind) {
    case store::Value::Kind::float64:
      return sqlite3_result_double(ctx, v.d);
    case store::Value::Kind::uint64:
      return sqlite3_result_int64(ctx, static_cast<std::int64_t>(v.u));
    case store::Value::Kind::bytes:
      if (is_binary(c.type))
        return sqlite3_result_blob(ctx, v.bytes.data(), static_cast<int>(v.bytes.size()), SQLITE_TRANSIENT);
      return sqlite3_result_text(ctx, v.bytes.data(), static_cast<int>(v.bytes.size()), SQLITE_TRANSIENT);
    default:
      return sqlite3_result_int64(ctx, v.i);
  }
}

bool is_text(const meta::Column& c) { return is_bytes(c.type) && !is_binary(c.type); }

bool is_text_in_extension(const meta::Column& c) {
  return type_of(c).exact() && (c.type != Type::decimal || c.precision > std::numeric_limits<double>::digits10);
}

void to_sqlite_in_extension(const meta::Column& c, const store::Value& v, sqlite3_context* ctx) {
  if (v.is_null() || is_plain_integer(c.type) || !type_of(c).exact()) return to_sqlite(c, v, ctx);
  const auto whole = type_of(c).kind == Kind::whole ? exact_from_stored(c, v).to_int64() : std::nullopt;
  if (whole) return sqlite3_result_int64(ctx, *whole);
  std::string text;
  store::value_to_text(c, v, &text);
  if (!is_text_in_extension(c)) {
    double nearest = 0;
    std::from_chars(text.data(), text.data() + text.size(), nearest);
    return c.scale == 0 ? sqlite3_result_int64(ctx, static_cast<std::int64_t>(nearest))
                        : sqlite3_result_double(ctx, nearest);
  }
  sqlite3_result_text(ctx, text.data(), static_cast<int>(text.size()), SQLITE_TRANSIENT);
}

namespace {

bool looks_like_date(Bytes text) { return text.find('-', 1) != Bytes::npos && text.find_first_of("eE") == Bytes::npos; }

// A number, a time or a date, by the signs in it.
std::optional<Number> exact_of(Bytes text) {
  const Kind kind = looks_like_date(text) ? Kind::datetime : text.find(':') != Bytes::npos ? Kind::time : Kind::decimal;
  return exact_from_text(kind, text);
}

}  // namespace

int compare_exact(void*, int a_bytes, const void* a, int b_bytes, const void* b) {
  const Bytes x(static_cast<const char*>(a), static_cast<std::size_t>(a_bytes));
  const Bytes y(static_cast<const char*>(b), static_cast<std::size_t>(b_bytes));
  const auto m = exact_of(x), n = exact_of(y);
  if ((m && looks_like_date(x)) != (n && looks_like_date(y))) return x.compare(y);  // a date and '2026' or '2026-12'
  if (m && n) return m->encoded().compare(n->encoded());
  if (m || n) return m ? -1 : 1;
  return x.compare(y);
}

bool filter_constant(const meta::Column& c, sqlite3_value* v, store::Value* out, std::string* scratch) {
  const int kind = sqlite3_value_type(v);
  if (type_of(c).exact()) {  // in the column's own form, unless that has fewer digits
    const auto n = kind == SQLITE_BLOB ? Number::decoded(blob_of(v)) : std::nullopt;
    return n && exact_to_stored(c, *n, out, scratch) == Error::ok && exact_from_stored(c, *out) == *n;
  }
  if (is_bytes(c.type)) {
    if (is_binary(c.type) || kind != SQLITE_TEXT) return false;
    *out = store::Value::of_bytes(text_of(v));
    return c.collation != meta::Collation::none || out->bytes.empty() || out->bytes.back() != ' ';
  }
  if (c.type == Type::bit) return false;
  if (kind == SQLITE_INTEGER) {
    *out = store::Value::of_int(sqlite3_value_int64(v));
    return (c.type != Type::float32 && c.type != Type::float64) ||
           std::fabs(static_cast<double>(out->i)) < kWholeDoubleMax;
  }
  if (kind != SQLITE_FLOAT) return false;
  *out = store::Value::of_double(sqlite3_value_double(v));
  return std::isfinite(out->d);
}

bool append_stored(const meta::Column& c, const store::Value& v, std::string* stored) {
  if (store::is_variable(c)) {
    store::append_comparable(c, v.bytes, stored);
    return true;
  }
  const std::size_t end = stored->size();
  stored->resize(end + store::stored_bytes(c));
  const bool fits = store::to_stored(c, v, stored->data() + end) == Error::ok;
  if (!fits) stored->resize(end);
  return fits;
}

}  // namespace ndb::sql
