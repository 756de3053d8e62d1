#include "sql/number.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <vector>

namespace ndb::sql {

namespace {

constexpr std::array<std::uint32_t, 10> kPower{1,       10,        100,        1'000,       10'000,
                                               100'000, 1'000'000, 10'000'000, 100'000'000, 1'000'000'000};

// REQUIRES: 0 to 18.
std::uint64_t power_of_ten(int n) {
  const auto low = static_cast<std::size_t>(std::min(n, 9));
  return std::uint64_t{kPower[low]} * kPower[static_cast<std::size_t>(n) - low];
}

// Long division of whole numbers in base 10^9, lowest digit first (Knuth, volume 2, algorithm 4.3.1 D).
// REQUIRES: the last digit of `v` is not zero; `u` is no shorter than `v`. Gives u.size() - v.size() + 1 digits.
std::vector<std::uint32_t> quotient(std::vector<std::uint32_t> u, std::vector<std::uint32_t> v) {
  constexpr std::uint64_t kBase = 1'000'000'000;
  const std::size_t n = v.size(), m = u.size() - n;
  std::vector<std::uint32_t> q(m + 1);
  if (n == 1) {
    std::uint64_t rest = 0;
    for (std::size_t i = u.size(); i-- > 0;) {
      rest = rest * kBase + u[i];
      q[i] = static_cast<std::uint32_t>(rest / v[0]);
      rest %= v[0];
    }
    return q;
  }
  // Scaled so that the first digit of `v` is at least half the base: an estimate is then at most two too large.
  const std::uint64_t scale = kBase / (v.back() + std::uint64_t{1});
  auto multiply = [&](std::vector<std::uint32_t>& x) {
    std::uint64_t carry = 0;
    for (auto& digit : x) {
      carry += digit * scale;
      digit = static_cast<std::uint32_t>(carry % kBase);
      carry /= kBase;
    }
    return static_cast<std::uint32_t>(carry);
  };
  u.push_back(multiply(u));
  multiply(v);
  for (std::size_t j = m + 1; j-- > 0;) {
    const std::uint64_t head = u[j + n] * kBase + u[j + n - 1];
    std::uint64_t guess = head / v[n - 1], rest = head % v[n - 1];
    while (guess >= kBase || guess * v[n - 2] > rest * kBase + u[j + n - 2]) {
      guess--;
      rest += v[n - 1];
      if (rest >= kBase) break;
    }
    std::int64_t borrow = 0;
    std::uint64_t carry = 0;
    for (std::size_t i = 0; i <= n; i++) {
      carry += i < n ? guess * v[i] : 0;
      std::int64_t digit = std::int64_t{u[i + j]} - static_cast<std::int64_t>(carry % kBase) + borrow;
      carry /= kBase;
      borrow = digit < 0 ? -1 : 0;
      u[i + j] = static_cast<std::uint32_t>(digit < 0 ? digit + static_cast<std::int64_t>(kBase) : digit);
    }
    if (borrow != 0) {  // the guess was one too large
      guess--;
      std::uint64_t sum = 0;
      for (std::size_t i = 0; i <= n; i++) {
        sum += std::uint64_t{u[i + j]} + (i < n ? v[i] : 0);
        u[i + j] = static_cast<std::uint32_t>(sum % kBase);
        sum /= kBase;
      }
    }
    q[j] = static_cast<std::uint32_t>(guess);
  }
  return q;
}

}  // namespace

Number::Number(std::int64_t v) {
  *this = of_unsigned(v < 0 ? -static_cast<std::uint64_t>(v) : static_cast<std::uint64_t>(v));
  negative_ = v < 0;
}

Number Number::of_unsigned(std::uint64_t v) {
  Number n;
  for (int i = kPoint; v != 0; i++, v /= kBase)
    n.groups_[static_cast<std::size_t>(i)] = static_cast<std::uint32_t>(v % kBase);
  return n;
}

Number Number::scaled(std::int64_t v, int digits) {
  const std::uint64_t unit = power_of_ten(digits), rest = power_of_ten(2 * kGroupDigits - digits);
  const std::uint64_t magnitude = v < 0 ? -static_cast<std::uint64_t>(v) : static_cast<std::uint64_t>(v);
  Number n = of_unsigned(magnitude / unit);
  const std::uint64_t fraction = magnitude % unit * rest;
  n.groups_[kPoint - 1] = static_cast<std::uint32_t>(fraction / kBase);
  n.groups_[kPoint - 2] = static_cast<std::uint32_t>(fraction % kBase);
  n.negative_ = v < 0;
  return n;
}

std::optional<std::int64_t> Number::unscaled(int wanted) const {
  if (top() > kPoint + 1 || std::any_of(groups_.begin(), groups_.begin() + kPoint - 2, [](auto g) { return g != 0; }))
    return {};
  const std::uint64_t whole = std::uint64_t{groups_[kPoint + 1]} * kBase + groups_[kPoint];
  const std::uint64_t fraction = std::uint64_t{groups_[kPoint - 1]} * kBase + groups_[kPoint - 2];
  const std::uint64_t rest = power_of_ten(2 * kGroupDigits - wanted);
  if (whole >= rest || fraction % rest != 0) return {};
  const auto magnitude = static_cast<std::int64_t>(whole * power_of_ten(wanted) + fraction / rest);
  return negative_ ? -magnitude : magnitude;
}

std::optional<Number> Number::parse(Bytes text) {
  while (!text.empty() && text.front() == ' ') text.remove_prefix(1);
  while (!text.empty() && text.back() == ' ') text.remove_suffix(1);
  Number n;
  if (!text.empty() && (text[0] == '+' || text[0] == '-')) {
    n.negative_ = text[0] == '-';
    text.remove_prefix(1);
  }
  int exponent = 0;
  if (const std::size_t e = text.find_first_of("eE"); e != Bytes::npos) {
    Bytes digits = text.substr(e + 1);
    if (digits.starts_with('+') && !digits.starts_with("+-")) digits.remove_prefix(1);
    const auto r = std::from_chars(digits.data(), digits.data() + digits.size(), exponent);
    if (digits.empty() || r.ec != std::errc() || r.ptr != digits.data() + digits.size()) return {};
    if (exponent > 1000 || exponent < -1000) return {};
    text = text.substr(0, e);
  }
  const std::size_t point = std::min(text.find('.'), text.size());
  if (text.size() == (point < text.size() ? 1 : 0)) return {};  // no digit
  // The place of a digit: 0 = the last one before the point.
  std::int64_t place = static_cast<std::int64_t>(point) - 1 + exponent;
  for (std::size_t i = 0; i < text.size(); i++) {
    if (i == point) continue;
    if (text[i] < '0' || text[i] > '9') return {};
    const std::int64_t at = place-- + kPoint * kGroupDigits;
    if (text[i] == '0') continue;
    if (at < 0 || at >= kGroups * kGroupDigits) return {};
    n.groups_[static_cast<std::size_t>(at / kGroupDigits)] +=
        static_cast<std::uint32_t>(text[i] - '0') * kPower[static_cast<std::size_t>(at % kGroupDigits)];
  }
  if (n.zero()) n.negative_ = false;
  return n;
}

std::optional<Number> Number::of_double(double v) {
  char digits[32];
  const auto r = std::to_chars(digits, digits + sizeof digits, v);
  return std::isfinite(v) ? parse(Bytes(digits, static_cast<std::size_t>(r.ptr - digits))) : std::nullopt;
}

int Number::top() const {
  int i = kGroups - 1;
  while (i >= 0 && groups_[static_cast<std::size_t>(i)] == 0) i--;
  return i;
}
bool Number::zero() const { return top() < 0; }

std::string Number::encoded() const {
  const int first = top();
  if (first < 0) return "\x80";
  int last = 0;
  while (groups_[static_cast<std::size_t>(last)] == 0) last++;
  const std::uint32_t flip = negative_ ? UINT32_MAX : 0;
  char out[2 + sizeof groups_];
  std::size_t bytes = 0;
  out[bytes++] = static_cast<char>(static_cast<std::uint32_t>(0x81 + first) ^ flip);
  for (int i = first; i >= last; i--, bytes += sizeof(std::uint32_t))
    save(out + bytes, __builtin_bswap32((groups_[static_cast<std::size_t>(i)] | kGroupMark) ^ flip));
  if (negative_) out[bytes++] = '\xff';
  return {out, bytes};
}

std::optional<Number> Number::decoded(Bytes b) {
  Number n;
  if (b == Bytes("\x80", 1)) return n;
  n.negative_ = !b.empty() && static_cast<unsigned char>(b[0]) < 0x80;
  const unsigned flip = n.negative_ ? 0xff : 0;
  if (n.negative_) {
    if (b.back() != '\xff') return {};
    b.remove_suffix(1);
  }
  if (b.size() < 5 || b.size() % 4 != 1) return {};
  const int first = static_cast<int>(static_cast<unsigned char>(b[0]) ^ flip) - 0x81;
  if (first < 0 || first >= kGroups || static_cast<std::size_t>(first) + 1 < b.size() / 4) return {};
  int i = first;
  for (b.remove_prefix(1); !b.empty(); b.remove_prefix(4), i--) {
    std::uint32_t g = __builtin_bswap32(load<std::uint32_t>(b.data())) ^ (n.negative_ ? UINT32_MAX : 0);
    if ((g & kGroupMark) == 0 || (g -= kGroupMark) >= kBase) return {};
    if (g == 0 && (i == first || b.size() == 4)) return {};  // one number has one form
    n.groups_[static_cast<std::size_t>(i)] = g;
  }
  return n;
}

int Number::digits() const {
  std::size_t i = 0;
  while (i < kPoint && groups_[i] == 0) i++;
  if (i == kPoint) return 0;
  int zeros = 0;
  while (groups_[i] % kPower[static_cast<std::size_t>(zeros) + 1] == 0) zeros++;
  return kDigits - static_cast<int>(i) * kGroupDigits - zeros;
}

std::string Number::text(int wanted) const {
  std::string out = negative_ ? "-" : "";
  char group[16];
  for (int i = std::max(top(), kPoint); i >= kPoint; i--) {
    const char* form = i == std::max(top(), kPoint) ? "%u" : "%09u";
    out.append(group, static_cast<std::size_t>(
                          std::snprintf(group, sizeof group, form, groups_[static_cast<std::size_t>(i)])));
  }
  const int shown = std::min(std::max(wanted, digits()), kDigits);
  if (shown == 0) return out;
  out += '.';
  const std::size_t end = out.size() + static_cast<std::size_t>(shown);
  for (int i = kPoint - 1; out.size() < end; i--) {
    out.append(group, static_cast<std::size_t>(
                          std::snprintf(group, sizeof group, "%09u", groups_[static_cast<std::size_t>(i)])));
  }
  out.resize(end);
  return out;
}

double Number::to_double() const {
  const std::string t = text(0);
  double v = 0;
  std::from_chars(t.data(), t.data() + t.size(), v);
  return v;
}

std::optional<std::uint64_t> Number::to_uint64() const {
  if (negative_ || digits() > 0 || top() > kPoint + 2) return {};
  std::uint64_t v = 0;
  for (std::size_t i = kPoint + 3; i-- > kPoint;) {
    if (__builtin_mul_overflow(v, std::uint64_t{kBase}, &v) || __builtin_add_overflow(v, groups_[i], &v)) return {};
  }
  return v;
}

std::optional<std::int64_t> Number::to_int64() const {
  const auto magnitude = negative_ ? (-*this).to_uint64() : to_uint64();
  const std::uint64_t most = static_cast<std::uint64_t>(INT64_MAX) + (negative_ ? 1 : 0);
  if (!magnitude || *magnitude > most) return {};
  return static_cast<std::int64_t>(negative_ ? -*magnitude : *magnitude);
}

Number Number::truncated() const {
  Number n = *this;
  std::fill_n(n.groups_.begin(), kPoint, 0);
  if (n.zero()) n.negative_ = false;
  return n;
}

std::optional<Number> Number::rounded(int wanted) const {
  const int place = kDigits - wanted;  // of the last digit that stays, from the lowest
  if (place <= 0) return *this;
  if (place > 2 * kDigits) return Number{};
  Number half;  // a five behind it
  const auto below = static_cast<std::size_t>(place - 1);
  half.groups_[below / kGroupDigits] = 5 * kPower[below % kGroupDigits];
  half.negative_ = negative_;
  auto n = add(*this, half);
  if (!n) return n;
  const auto group = static_cast<std::size_t>(place / kGroupDigits);
  std::fill_n(n->groups_.begin(), group, 0);
  if (group < kGroups) n->groups_[group] -= n->groups_[group] % kPower[static_cast<std::size_t>(place % kGroupDigits)];
  if (n->zero()) n->negative_ = false;
  return n;
}

Number Number::operator-() const {
  Number n = *this;
  n.negative_ = !negative_ && !zero();
  return n;
}

int Number::compare(const Groups& a, const Groups& b) {
  for (std::size_t i = kGroups; i-- > 0;) {
    if (a[i] != b[i]) return a[i] < b[i] ? -1 : 1;
  }
  return 0;
}

std::optional<Number> Number::add(const Number& a, const Number& b) {
  Number n;
  if (a.negative_ == b.negative_) {
    std::uint32_t carry = 0;
    for (std::size_t i = 0; i < kGroups; i++) {
      const std::uint32_t sum = a.groups_[i] + b.groups_[i] + carry;
      carry = sum >= kBase ? 1 : 0;
      n.groups_[i] = sum - carry * kBase;
    }
    n.negative_ = a.negative_;
    return carry != 0 ? std::nullopt : std::optional(n);
  }
  const int order = compare(a.groups_, b.groups_);
  if (order == 0) return n;
  const Number& more = order > 0 ? a : b;
  const Number& less = order > 0 ? b : a;
  std::uint32_t borrow = 0;
  for (std::size_t i = 0; i < kGroups; i++) {
    const std::uint32_t take = less.groups_[i] + borrow;
    borrow = more.groups_[i] < take ? 1 : 0;
    n.groups_[i] = more.groups_[i] + borrow * kBase - take;
  }
  n.negative_ = more.negative_;
  return n;
}

std::optional<Number> Number::multiply(const Number& a, const Number& b) {
  std::array<std::uint32_t, 2 * kGroups> product{};
  for (std::size_t i = 0; i < kGroups; i++) {
    if (a.groups_[i] == 0) continue;
    std::uint64_t carry = 0;
    for (std::size_t j = 0; j < kGroups; j++) {
      carry += std::uint64_t{a.groups_[i]} * b.groups_[j] + product[i + j];
      product[i + j] = static_cast<std::uint32_t>(carry % kBase);
      carry /= kBase;
    }
    product[i + kGroups] = static_cast<std::uint32_t>(carry);
  }
  Number n;
  for (std::size_t i = 0; i < product.size(); i++) {  // the product has twice as many digits after the point
    if (i >= kPoint && i < kPoint + kGroups)
      n.groups_[i - kPoint] = product[i];
    else if (product[i] != 0)
      return {};
  }
  n.negative_ = a.negative_ != b.negative_ && !n.zero();
  return n;
}

std::optional<Number> Number::divide(const Number& a, const Number& b) {
  std::vector<std::uint32_t> u(kPoint), v(b.groups_.begin(), b.groups_.begin() + b.top() + 1);
  u.insert(u.end(), a.groups_.begin(), a.groups_.end());  // a, with as many digits more as are wanted after the point
  const auto q = quotient(std::move(u), std::move(v));
  Number n;
  for (std::size_t i = 0; i < q.size(); i++) {
    if (i < kGroups)
      n.groups_[i] = q[i];
    else if (q[i] != 0)
      return {};
  }
  n.negative_ = a.negative_ != b.negative_ && !n.zero();
  return n;
}

}  // namespace ndb::sql
