#include "base/text.h"
#include "load/spelling.h"

namespace ndb::loading {

namespace {

constexpr Bytes kDecimalDigits = "0123456789";
constexpr Bytes kMinusSign = "\u2212";
constexpr Bytes kGroupSigns[] = {",", ".", " ", "'", "\u00a0", "\u202f", "\u2019"};

Bytes take_digit_run(Bytes* text) {
  const Bytes digits = text->substr(0, text->find_first_not_of(kDecimalDigits));
  text->remove_prefix(digits.size());
  return digits;
}

struct PlainNumber {
  std::string whole;  // with its sign
  Bytes fraction, exponent;
  bool grouped = false, has_point = false;
};

// The number, if this is its decimal sign. Groups of thousands must be complete.
std::optional<PlainNumber> read_with(char decimal, Bytes text) {
  PlainNumber n;
  text = trim(text);
  if (text.starts_with('-') || text.starts_with(kMinusSign)) n.whole = "-";
  text.remove_prefix(text.starts_with(kMinusSign)                ? kMinusSign.size()
                     : !n.whole.empty() || text.starts_with('+') ? 1
                                                                 : 0);
  const Bytes first = take_digit_run(&text);
  n.whole += first;
  const auto* sign = std::ranges::find_if(kGroupSigns, [&](Bytes s) { return s[0] != decimal && text.starts_with(s); });
  while (sign != std::end(kGroupSigns) && text.starts_with(*sign)) {
    text.remove_prefix(sign->size());
    const Bytes group = take_digit_run(&text);
    if (first.empty() || first.size() > 3 || first[0] == '0' || group.size() != 3) return {};
    n.whole += group;
    n.grouped = true;
  }
  n.has_point = text.starts_with(decimal);
  if (n.has_point) {
    text.remove_prefix(1);
    n.fraction = take_digit_run(&text);
  }
  n.exponent = text;
  if (first.empty() && n.fraction.empty()) return {};
  if (first.empty()) n.whole += '0';
  const bool exponent =
      text.size() > 1 && lower(text[0]) == 'e' && text.find_first_not_of("+-0123456789", 1) == Bytes::npos;
  return text.empty() || exponent ? std::optional(n) : std::nullopt;
}

std::optional<bool> truth_of(Bytes word) {
  for (const Bytes yes : {"true", "t", "yes", "wahr", "vrai"}) {
    if (same_name(word, yes)) return true;
  }
  for (const Bytes no : {"false", "f", "no", "falsch", "faux"}) {
    if (same_name(word, no)) return false;
  }
  return {};
}

}  // namespace

char decimal_sign_of(Bytes number) {
  if (number.find_first_of(".,") == Bytes::npos) return 0;
  const bool point = read_with('.', number).has_value(), comma = read_with(',', number).has_value();
  return point == comma ? '\0' : point ? '.' : ',';
}

Spelling respell_number(const meta::Column& c, Bytes text, const SpellingOptions& o) {
  using Kind = Spelling::Kind;
  using meta::Type;
  if (text.find_first_not_of(kDecimalDigits) == Bytes::npos) return {};
  if (c.type == Type::tinyint || c.type == Type::utinyint || (c.type == Type::bit && c.length == 1)) {
    if (const auto truth = truth_of(trim(text))) return {Kind::rewritten, *truth ? "1" : "0", "words for booleans"};
  }
  const bool integer = c.type != Type::float32 && c.type != Type::float64 && c.type != Type::decimal;
  const char decimal = o.decimal == ',' ? ',' : '.';
  const auto n = read_with(decimal, text);
  const bool other_reading = text.find_first_of(".,") != Bytes::npos && read_with(decimal == ',' ? '.' : ',', text);
  if (!n && !other_reading) return {};
  if (!n) {
    return {Kind::ambiguous, decimal == ','
                                 ? "has a decimal point, but the file is read with a decimal comma (--decimal)"
                                 : "seems to have a decimal comma; give --decimal=comma"};
  }
  if (other_reading && o.decimal == 0 && (integer || text.find(',') != Bytes::npos))
    return {Kind::ambiguous, kDecimalDoubt};
  const char* assumption = n->grouped ? "separators of thousands" : nullptr;
  if (!integer) {
    return {Kind::rewritten,
            fmt::format("{}{}{}{}", n->whole, n->fraction.empty() ? "" : ".", n->fraction, n->exponent), assumption};
  }
  // A spreadsheet that writes an integer with an exponent has dropped digits.
  if (!n->exponent.empty() || n->fraction.find_first_not_of('0') != Bytes::npos) return {};
  return {Kind::rewritten, n->whole, n->has_point ? "integers written like 1.0" : assumption};
}

}  // namespace ndb::loading
