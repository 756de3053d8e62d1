#include "native/row.h"

#include <algorithm>
#include <charconv>
#include <cstdio>

#include "base/converter.h"
#include "base/times.h"
#include "store/ascii.h"
#include "store/collator.h"

namespace ndb::native {

namespace {

constexpr std::uint32_t kRowMark = 0xfff3;
constexpr std::size_t kLongHead = 14;  // of a long value, behind its length bytes: 6 zeros, u64 length

std::size_t unit_bytes(std::uint32_t unit) { return unit < 3 ? 0 : std::size_t{1} << (unit - 3); }
std::size_t aligned(std::size_t n) { return (n + 3) / 4 * 4; }

// Walks over the values of a row. Columns of type BIT that follow each other share words.
class Values {
 public:
  explicit Values(Bytes bytes) : bytes_(bytes) {}
  bool take(const Column& c, std::string* out) {
    if (c.type == Type::bit) return take_bits(c.length, out);
    end_bits();
    if (c.unit >= 5) at_ = aligned(at_);
    std::size_t n = c.units * unit_bytes(c.unit);
    if (c.length_bytes != 0) {
      if (bytes_.size() < at_ + c.length_bytes) return false;
      n = static_cast<unsigned char>(bytes_[at_]);
      if (c.length_bytes == 2) n |= std::size_t{static_cast<unsigned char>(bytes_[at_ + 1])} << 8;
      at_ += c.length_bytes;
    }
    if (bytes_.size() < at_ || bytes_.size() - at_ < n) return false;
    out->assign(bytes_.substr(at_, n));
    at_ += n;
    return true;
  }

 private:
  bool take_bits(std::uint32_t n, std::string* out) {
    if (!in_bits_) {
      at_ = aligned(at_);
      in_bits_ = true;
      bit_ = 0;
    }
    std::uint64_t value = 0;
    for (std::uint32_t i = 0; i < n; i++, bit_++) {
      const std::size_t byte = at_ + bit_ / 8;
      if (byte >= bytes_.size() || i >= 64) return false;
      value |= std::uint64_t{static_cast<unsigned char>(bytes_[byte]) >> (bit_ % 8) & 1u} << i;
    }
    out->resize(sizeof value);
    save(out->data(), value);
    return true;
  }
  void end_bits() {
    if (in_bits_) at_ += aligned((bit_ + 7) / 8);
    in_bits_ = false;
  }

  Bytes bytes_;
  std::size_t at_ = 0, bit_ = 0;
  bool in_bits_ = false;
};

std::uint64_t big(Bytes b) {
  std::uint64_t v = 0;
  for (char c : b) v = v << 8 | static_cast<unsigned char>(c);
  return v;
}

void put_digits(std::uint64_t v, std::size_t digits, std::string* out) {
  const std::string text = std::to_string(v);
  if (text.size() < digits) out->append(digits - text.size(), '0');
  out->append(text);
}

// ".25": `digits` of a fraction that is stored with twice as many digits as it has bytes.
void put_fraction(std::uint64_t v, std::size_t bytes, std::uint32_t digits, std::string* out) {
  if (digits == 0) return;
  std::string text;
  put_digits(v, 2 * bytes, &text);
  *out += '.';
  out->append(text, 0, digits);
}

std::size_t fraction_bytes(std::uint32_t digits) { return (digits + 1) / 2; }

// Groups of nine digits, counted from the point outwards; a group of 1 to 8 digits takes fewer bytes.
bool decimal_text(const Column& c, Bytes stored, std::string* out) {
  constexpr std::size_t kBytes[] = {0, 1, 1, 2, 2, 3, 3, 4, 4, 4};
  const std::uint32_t digits = c.digits(), after = c.scale;
  if (stored.empty() || after > digits) return false;
  std::string b(stored);
  b[0] = static_cast<char>(b[0] ^ 0x80);
  const bool negative = (b[0] & 0x80) != 0;
  for (char& x : b) x = negative ? static_cast<char>(~x) : x;
  std::size_t at = 0;
  std::string text;
  auto group = [&](std::size_t n) {
    if (at + kBytes[n] > b.size()) return false;
    put_digits(big(Bytes(b).substr(at, kBytes[n])), n, &text);
    at += kBytes[n];
    return true;
  };
  const std::size_t before = digits - after;
  if (before % 9 != 0 && !group(before % 9)) return false;
  for (std::size_t i = 0; i < before / 9; i++) {
    if (!group(9)) return false;
  }
  if (before == 0) text = "0";
  if (after > 0) text += '.';
  for (std::size_t i = 0; i < after / 9; i++) {
    if (!group(9)) return false;
  }
  if (after % 9 != 0 && !group(after % 9)) return false;
  if (negative) *out += '-';
  out->append(text);
  return true;
}

bool date_text(Bytes stored, std::string* out) {
  if (stored.size() < 3) return false;
  const auto v =
      static_cast<std::uint32_t>(static_cast<unsigned char>(stored[0]) | static_cast<unsigned char>(stored[1]) << 8 |
                                 static_cast<unsigned char>(stored[2]) << 16);
  char text[40];
  std::snprintf(text, sizeof text, "%04u-%02u-%02u", v >> 9, v >> 5 & 15, v & 31);
  out->append(text);
  return true;
}

bool time_text(const Column& c, Bytes stored, std::string* out) {
  const std::size_t fraction = fraction_bytes(c.digits());
  if (stored.size() < 3 + fraction) return false;
  const auto zero = std::int64_t{0x800000} << (8 * fraction);
  const std::int64_t v = static_cast<std::int64_t>(big(stored.substr(0, 3 + fraction))) - zero;
  const auto size = static_cast<std::uint64_t>(v < 0 ? -v : v);
  const std::uint64_t whole = size >> (8 * fraction);
  char text[40];
  std::snprintf(text, sizeof text, "%s%02u:%02u:%02u", v < 0 ? "-" : "", static_cast<unsigned>(whole >> 12),
                static_cast<unsigned>(whole >> 6 & 63), static_cast<unsigned>(whole & 63));
  out->append(text);
  put_fraction(size & ((std::uint64_t{1} << (8 * fraction)) - 1), fraction, c.digits(), out);
  return true;
}

bool datetime_text(const Column& c, Bytes stored, std::string* out) {
  const std::size_t fraction = fraction_bytes(c.digits());
  if (stored.size() < 5 + fraction) return false;
  const std::uint64_t v = big(stored.substr(0, 5)) - 0x8000000000u;
  const std::uint64_t month = v >> 22;  // year x 13 + month
  char text[60];
  std::snprintf(text, sizeof text, "%04u-%02u-%02u %02u:%02u:%02u", static_cast<unsigned>(month / 13),
                static_cast<unsigned>(month % 13), static_cast<unsigned>(v >> 17 & 31),
                static_cast<unsigned>(v >> 12 & 31), static_cast<unsigned>(v >> 6 & 63), static_cast<unsigned>(v & 63));
  out->append(text);
  put_fraction(big(stored.substr(5, fraction)), fraction, c.digits(), out);
  return true;
}

bool timestamp_text(const Column& c, Bytes stored, std::string* out) {
  const std::size_t fraction = fraction_bytes(c.digits());
  if (stored.size() < 4 + fraction) return false;
  const auto seconds = static_cast<std::int64_t>(big(stored.substr(0, 4)));
  out->append(seconds == 0 ? "0000-00-00 00:00:00" : date_time_text(seconds));
  put_fraction(big(stored.substr(4, fraction)), fraction, c.digits(), out);
  return true;
}

bool latin1_text(Bytes stored, std::string* out) {
  thread_local std::optional<Converter> converter = Converter::open(kMysqlLatin1);
  return converter && converter->append(&stored, out);
}

template <class T>
bool integer_text(Bytes stored, std::string* out) {
  if (stored.size() < sizeof(T)) return false;
  *out += std::to_string(+load<T>(stored.data()));
  return true;
}

template <class T>
bool real_text(Bytes stored, std::string* out) {
  if (stored.size() < sizeof(T)) return false;
  char text[64];
  const auto end = std::to_chars(text, text + sizeof text, load<T>(stored.data()));
  out->append(text, end.ptr);
  return true;
}

bool medium_text(Bytes stored, bool has_sign, std::string* out) {
  if (stored.size() < 3) return false;
  std::int32_t v = static_cast<unsigned char>(stored[0]) | static_cast<unsigned char>(stored[1]) << 8 |
                   static_cast<unsigned char>(stored[2]) << 16;
  if (has_sign && v >= 1 << 23) v -= 1 << 24;
  *out += std::to_string(v);
  return true;
}

bool in(std::uint32_t v, std::uint32_t from, std::uint32_t to) { return v >= from && v <= to; }

}  // namespace

bool split_row(const Table& t, Bytes row, StoredRow* out) {
  if (row.size() < 4) return false;
  const std::uint32_t head = load<std::uint32_t>(row.data());
  const std::size_t bitmap_bytes = head & 0xffff;
  if (head >> 16 != kRowMark || row.size() < 4 + bitmap_bytes) return false;
  const Bytes bitmap = row.substr(4, bitmap_bytes);
  std::size_t next = 0;
  auto bit = [&] {
    const std::size_t i = next++;
    return i / 8 < bitmap.size() && (bitmap[i / 8] >> (i % 8) & 1) != 0;
  };
  Values values(row.substr(4 + bitmap_bytes));
  out->resize(t.columns.size());
  for (std::size_t i = 0; i < t.columns.size(); i++) {
    const bool present = bit(), null = t.columns[i].nullable && bit();
    StoredValue& v = (*out)[i];
    if (!present || null) {
      v.reset();
      continue;
    }
    std::string stored;
    if (!values.take(t.columns[i], &stored)) return false;
    v = std::move(stored);
  }
  return true;
}

bool stored_of_log(const Column& c, Bytes value, StoredValue* out) {
  out->reset();
  if (value.empty()) return c.nullable;
  return Values(value).take(c, &out->emplace());
}

// None: the column holds bytes, or the cluster has only a similar collation.
static meta::Collation exact_collation_of(const Column& c) {
  if (c.collation() == 0) return meta::Collation::none;
  const auto found = meta::collation_numbered(c.collation());
  if (!found || !found->warning.empty()) return meta::Collation::none;
  return found->collation;
}

void append_key_part(const Column& c, Bytes stored, std::string* key) {
  const meta::Collation collation = exact_collation_of(c);
  if (std::string text; collation != meta::Collation::none && text_of(c, stored, &text))
    return store::Collator::of(collation).append_key(text, key);
  const auto n = static_cast<std::uint32_t>(stored.size());
  key->append(reinterpret_cast<const char*>(&n), sizeof n);
  key->append(stored);
}

std::string key_of(const Table& t, const StoredRow& row) {
  std::string key;
  for (std::size_t i = 0; i < t.columns.size(); i++) {
    if (t.columns[i].key && row[i]) append_key_part(t.columns[i], *row[i], &key);
  }
  return key;
}

bool split_long(Bytes stored, LongValue* v) {
  if (stored.size() < kLongHead) return false;
  v->bytes = load<std::uint64_t>(stored.data() + 6);
  v->first = stored.substr(kLongHead, static_cast<std::size_t>(std::min<std::uint64_t>(v->bytes, stored.size())));
  return true;
}

std::string_view charset_name(const Column& c) {
  const std::uint32_t n = c.collation();
  for (const std::uint32_t latin1 : {5u, 8u, 15u, 31u, 47u, 48u, 49u, 94u}) {
    if (n == latin1) return "latin1";
  }
  if (n == 33 || n == 76 || n == 83 || in(n, 192, 215) || n == 223) return "utf8mb3";
  if (n == 45 || n == 46 || in(n, 224, 247) || in(n, 255, 323)) return "utf8mb4";
  return n == 11 || n == 65 ? "ascii" : n == 0 || n == 63 ? "binary" : "";
}

Charset charset_of(const Column& c) {
  const std::string_view name = charset_name(c);
  return name.empty() ? Charset::none : name == "latin1" ? Charset::latin1 : Charset::utf8;
}

bool text_of(const Column& c, Bytes stored, std::string* out) {
  switch (c.type) {
    case Type::tinyint:
      return integer_text<std::int8_t>(stored, out);
    case Type::utinyint:
      return integer_text<std::uint8_t>(stored, out);
    case Type::smallint:
      return integer_text<std::int16_t>(stored, out);
    case Type::usmallint:
      return integer_text<std::uint16_t>(stored, out);
    case Type::mediumint:
    case Type::umediumint:
      return medium_text(stored, c.type == Type::mediumint, out);
    case Type::integer:
      return integer_text<std::int32_t>(stored, out);
    case Type::uinteger:
      return integer_text<std::uint32_t>(stored, out);
    case Type::bigint:
      return integer_text<std::int64_t>(stored, out);
    case Type::ubigint:
    case Type::bit:
      return integer_text<std::uint64_t>(stored, out);
    case Type::float32:
      return real_text<float>(stored, out);
    case Type::float64:
      return real_text<double>(stored, out);
    case Type::decimal:
    case Type::udecimal:
      return decimal_text(c, stored, out);
    case Type::date:
      return date_text(stored, out);
    case Type::time:
      return time_text(c, stored, out);
    case Type::datetime:
      return datetime_text(c, stored, out);
    case Type::timestamp:
      return timestamp_text(c, stored, out);
    case Type::year:
      if (stored.empty()) return false;
      *out += std::to_string(stored[0] == 0 ? 0 : 1900 + static_cast<unsigned char>(stored[0]));
      return true;
    case Type::character:
      while (!stored.empty() && stored.back() == ' ') stored.remove_suffix(1);
      [[fallthrough]];
    case Type::varchar:
    case Type::long_varchar:
    case Type::text:
      if (charset_of(c) == Charset::latin1 && !store::has_seven_bits(stored)) return latin1_text(stored, out);
      out->append(stored);
      return true;
    case Type::binary:
    case Type::varbinary:
    case Type::long_varbinary:
    case Type::blob:
      out->append(stored);
      return true;
  }
  return false;
}

}  // namespace ndb::native
