#include "store/text.h"

#include <charconv>
#include <cmath>

#include "base/text.h"
#include "store/calendar.h"
#include "store/decimal.h"
#include "store/domain.h"

namespace ndb::store {

namespace {

using meta::Type;

// Takes between `least` and `most` digits off the front.
bool take_digits(Bytes* t, std::size_t least, std::size_t most, unsigned* v) {
  std::size_t n = 0;
  *v = 0;
  while (n < t->size() && n < most && (*t)[n] >= '0' && (*t)[n] <= '9') {
    *v = *v * 10 + static_cast<unsigned>((*t)[n] - '0');
    n++;
  }
  t->remove_prefix(n);
  return n >= least;
}
bool take_char(Bytes* t, char c) {
  if (t->empty() || t->front() != c) return false;
  t->remove_prefix(1);
  return true;
}

bool take_date(Bytes* t, std::int64_t* days) {
  unsigned y, m, d;
  if (!take_digits(t, 4, 4, &y) || !take_char(t, '-') || !take_digits(t, 1, 2, &m) || !take_char(t, '-') ||
      !take_digits(t, 1, 2, &d)) {
    return false;
  }
  const std::optional<std::int64_t> number = day_number({y, m, d});
  *days = number.value_or(0);
  return number.has_value();
}

bool take_clock(Bytes* t, unsigned hours_max, unsigned digits, std::int64_t* us) {
  unsigned h, m, s = 0;
  if (!take_digits(t, 1, 3, &h) || !take_char(t, ':') || !take_digits(t, 1, 2, &m)) return false;
  if (take_char(t, ':') && !take_digits(t, 1, 2, &s)) return false;
  if (h > hours_max || m > 59 || s > 59) return false;
  *us = (static_cast<std::int64_t>(h) * 3600 + m * 60 + s) * kSecondUs;
  if (!take_char(t, '.')) return true;
  std::int64_t unit = kSecondUs / 10;
  std::int64_t step = kSecondUs;  // of the column's last digit
  for (unsigned i = 0; i < digits; i++) step /= 10;
  std::int64_t fraction = 0, beyond = 0;
  std::size_t n = 0;
  for (; !t->empty() && t->front() >= '0' && t->front() <= '9'; t->remove_prefix(1), n++) {
    if (n < 6)
      fraction += (t->front() - '0') * unit;
    else if (n == 6)
      beyond = t->front() >= '5' ? 1 : 0;
    unit /= 10;
  }
  if (n == 0) return false;
  if (step > 1)
    fraction = (fraction + step / 2) / step * step;
  else
    fraction += beyond;
  *us += fraction;
  return true;
}

template <class T>
Error number_from_text(Bytes text, T* v) {
  while (!text.empty() && text.front() == ' ') text.remove_prefix(1);
  while (!text.empty() && text.back() == ' ') text.remove_suffix(1);
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  auto r = std::from_chars(text.data(), text.data() + text.size(), *v);
  return r.ec == std::errc() && r.ptr == text.data() + text.size() && !text.empty() ? Error::ok
                                                                                    : Error::value_out_of_range;
}

// "-1.5e3" as "-1500.", the way decimal_from_text reads it. False: no number with an exponent.
bool without_exponent(Bytes text, std::string* out) {
  constexpr int kShiftMax = 400;  // more than any double has
  const std::size_t e = text.find_first_of("eE");
  const Bytes exponent = text.substr(std::min(e, text.size() - 1) + 1);
  int shift = 0;
  if (number_from_text(exponent, &shift) != Error::ok || shift < -kShiftMax || shift > kShiftMax) return false;
  out->assign(text.substr(0, e));
  const std::size_t first = out->find_first_not_of("+-");
  if (first == std::string::npos) return false;
  std::size_t point = out->find('.');
  if (point == std::string::npos)
    point = out->size();
  else
    out->erase(point, 1);
  for (; shift > 0; shift--) {
    if (++point > out->size()) *out += '0';
  }
  for (; shift < 0; shift++) {
    if (point == first)
      out->insert(first, 1, '0');
    else
      point--;
  }
  out->insert(point, 1, '.');
  return true;
}

Error time_from_text(const meta::Column& c, Bytes t, std::int64_t* v) {
  const unsigned digits = std::min<unsigned>(c.scale, 6);
  std::int64_t us = 0;
  if (c.type == Type::time) {
    const bool negative = take_char(&t, '-');
    if (!take_clock(&t, 838, digits, &us) || !t.empty()) return Error::value_out_of_range;
    *v = negative ? -us : us;
    return Error::ok;
  }
  std::int64_t days;
  if (!take_date(&t, &days)) return Error::value_out_of_range;
  if (c.type == Type::date) {
    *v = days;
    return t.empty() ? Error::ok : Error::value_out_of_range;
  }
  if (!t.empty() && (t.front() == ' ' || t.front() == 'T')) {
    t.remove_prefix(1);
    if (!take_clock(&t, 23, digits, &us)) return Error::value_out_of_range;
  }
  if (c.type == Type::timestamp) take_char(&t, 'Z');
  *v = days * kDayUs + us;
  return t.empty() ? Error::ok : Error::value_out_of_range;
}

bool is_unsigned(Type t) {
  return t == Type::utinyint || t == Type::usmallint || t == Type::umediumint || t == Type::uinteger ||
         t == Type::ubigint || t == Type::year || t == Type::bit;
}

void put_padded(std::uint64_t v, std::size_t width, std::string* out) {
  char digits[24];
  auto r = std::to_chars(digits, digits + sizeof digits, v);
  const auto n = static_cast<std::size_t>(r.ptr - digits);
  if (n < width) out->append(width - n, '0');
  out->append(digits, n);
}

void put_date(std::int64_t days, std::string* out) {
  const Date d = date_of(days);
  put_padded(static_cast<std::uint64_t>(d.year), 4, out);
  *out += '-';
  put_padded(d.month, 2, out);
  *out += '-';
  put_padded(d.day, 2, out);
}

void put_clock(std::int64_t us, unsigned digits, std::string* out) {
  const std::int64_t s = us / kSecondUs;
  put_padded(static_cast<std::uint64_t>(s / 3600), 2, out);
  *out += ':';
  put_padded(static_cast<std::uint64_t>(s / 60 % 60), 2, out);
  *out += ':';
  put_padded(static_cast<std::uint64_t>(s % 60), 2, out);
  if (digits == 0) return;
  auto fraction = static_cast<std::uint64_t>(us % kSecondUs);
  for (unsigned i = digits; i < 6; i++) fraction /= 10;
  *out += '.';
  put_padded(fraction, digits, out);
}

}  // namespace

Error value_from_text(const meta::Column& c, Bytes text, Value* v, std::string* scratch) {
  switch (c.type) {
    case Type::float32: {  // rounded once, when it is no more than a float can hold
      float f = 0;
      if (number_from_text(text, &f) != Error::ok) break;
      *v = Value::of_double(static_cast<double>(f));
      return Error::ok;
    }
    case Type::float64:
      break;
    case Type::decimal: {
      std::string plain;
      if (text.find_first_of("eE") != Bytes::npos && without_exponent(text, &plain)) text = plain;
      Error e = decimal_from_text(text, c.precision, c.scale, scratch);
      *v = Value::of_bytes(*scratch);
      return e;
    }
    case Type::date:
    case Type::time:
    case Type::datetime:
    case Type::timestamp: {
      std::int64_t i = 0;
      Error e = time_from_text(c, text, &i);
      *v = Value::of_int(i);
      return e;
    }
    case Type::character:
    case Type::varchar:
    case Type::binary:
    case Type::varbinary:
    case Type::text:
    case Type::blob:
      if (is_restricted(c)) return to_domain(c, text, v, scratch) ? Error::ok : Error::value_out_of_range;
      *v = Value::of_bytes(text);
      return Error::ok;
    default:
      break;
  }
  if (c.type == Type::float32 || c.type == Type::float64) {
    double d = 0;
    Error e = number_from_text(text, &d);
    *v = Value::of_double(d);
    return e;
  }
  if (is_unsigned(c.type)) {
    std::uint64_t u = 0;
    Error e = number_from_text(text, &u);
    *v = Value::of_uint(u);
    return e;
  }
  std::int64_t i = 0;
  Error e = number_from_text(text, &i);
  *v = Value::of_int(i);
  return e;
}

void value_to_text(const meta::Column& c, const Value& v, std::string* out) {
  char digits[400];
  std::to_chars_result r{};
  const unsigned fraction = std::min<unsigned>(c.scale, 6);
  switch (c.type) {
    case Type::float32:
      r = std::to_chars(digits, digits + sizeof digits, static_cast<float>(v.d));
      break;
    case Type::float64:
      r = std::to_chars(digits, digits + sizeof digits, v.d);
      break;
    case Type::decimal:
      *out += decimal_to_text(v.bytes, c.scale);
      return;
    case Type::date:
      put_date(v.i, out);
      return;
    case Type::time:
      if (v.i < 0) *out += '-';
      put_clock(v.i < 0 ? -v.i : v.i, fraction, out);
      return;
    case Type::datetime:
    case Type::timestamp: {
      const std::int64_t days = v.i >= 0 ? v.i / kDayUs : -((-v.i + kDayUs - 1) / kDayUs);
      put_date(days, out);
      *out += ' ';
      put_clock(v.i - days * kDayUs, fraction, out);
      return;
    }
    default:
      if (v.kind == Value::Kind::bytes) {
        *out += v.bytes;
        return;
      }
      r = v.kind == Value::Kind::uint64 ? std::to_chars(digits, digits + sizeof digits, v.u)
                                        : std::to_chars(digits, digits + sizeof digits, v.i);
  }
  out->append(digits, static_cast<std::size_t>(r.ptr - digits));
}

std::string time_for(const meta::Column& c, const std::string& now) {
  constexpr std::size_t kDate = 10;
  constexpr std::size_t kSeconds = 19;
  if (c.type == Type::date) return now.substr(0, kDate);
  const std::string cut = now.substr(0, c.scale == 0 ? kSeconds : kSeconds + 1 + c.scale);  // never in the future
  return c.type == Type::time ? cut.substr(kDate + 1) : cut;
}

void put_hex(Bytes bytes, std::string* out) {
  *out += "0x";
  put_hex_digits(bytes, out);
}

bool bytes_from_hex(Bytes text, std::string* out) {
  if (!(text.starts_with("0x") || text.starts_with("0X")) || text.size() % 2 != 0) return false;
  for (std::size_t i = 2; i < text.size(); i += 2) {
    unsigned char byte = 0;
    if (std::from_chars(text.data() + i, text.data() + i + 2, byte, 16).ptr != text.data() + i + 2) return false;
    *out += static_cast<char>(byte);
  }
  return true;
}

void put_real(double d, std::string* out) {
  if (std::isinf(d)) {  // no column holds infinity; JSON has no word for it, but every reader takes this number for it
    *out += d < 0 ? "-9.0e+999" : "9.0e+999";
    return;
  }
  char digits[32];
  const auto r = std::to_chars(digits, digits + sizeof digits, d);
  const Bytes text(digits, static_cast<std::size_t>(r.ptr - digits));
  *out += text;
  if (text.find_first_of(".e") == Bytes::npos) *out += ".0";
}

}  // namespace ndb::store
