#include "field_codec.h"

#include "store/calendar.h"
#include "store/decimal.h"
#include "store/domain.h"

namespace ndb::mariadb {
namespace {

using store::kDayUs;
using store::kSecondUs;
using store::Value;

std::uint64_t little_endian(const uchar* at, uint bytes) {
  std::uint64_t number = 0;
  std::memcpy(&number, at, bytes);
  return number;
}

// The cluster has a column of utf8mb4 for each collation that it lacks.
TextCodec::Escapes escapes_in(const meta::Column& column) {
  if (is_ascii(column)) return TextCodec::Escapes::of_ascii;
  return charset_of(column.collation) == meta::Charset::utf8mb4 ? TextCodec::Escapes::yes : TextCodec::Escapes::no;
}

std::int64_t microseconds_of_day(const MYSQL_TIME& t) {
  return ((t.hour * std::int64_t{60} + t.minute) * 60 + t.second) * kSecondUs +
         static_cast<std::int64_t>(t.second_part);
}

void set_time_of_day(std::int64_t microseconds, MYSQL_TIME* t) {
  const auto seconds = static_cast<uint>(microseconds / kSecondUs);
  t->second_part = static_cast<ulong>(microseconds % kSecondUs);
  t->hour = seconds / 3600;
  t->minute = seconds / 60 % 60;
  t->second = seconds % 60;
}

std::int64_t day_of(std::int64_t microseconds) { return microseconds / kDayUs - (microseconds % kDayUs < 0 ? 1 : 0); }

// MariaDB stores the digits on either side of the point in groups of nine, counted from the point. Each group is a
// big-endian number. It inverts all bits of a negative decimal, and the first bit of each.
void pack_decimal(std::int64_t digits, uint precision, uint scale, uchar* const at) {
  constexpr uint kGroup = 9;
  static constexpr auto kPowers = [] {
    std::array<std::uint64_t, 19> powers{1};
    for (std::size_t i = 1; i < powers.size(); i++) powers[i] = 10 * powers[i - 1];
    return powers;
  }();
  std::uint64_t rest = digits < 0 ? 0 - static_cast<std::uint64_t>(digits) : static_cast<std::uint64_t>(digits);
  const std::uint64_t mask = digits < 0 ? UINT64_MAX : 0;
  uchar* to = at;
  uint left = precision;
  const auto put_group = [&](uint length) {
    if (length == 0) return;
    left -= length;
    const std::uint64_t group = (rest / kPowers[left]) ^ mask;
    rest %= kPowers[left];
    for (uint byte = std::min((length + 1) / 2, 4U); byte-- > 0;) *to++ = static_cast<uchar>(group >> 8 * byte);
  };
  put_group((precision - scale) % kGroup);
  while (left > 0) put_group(std::min(left, kGroup));
  *at ^= 0x80;
}

}  // namespace

std::optional<std::vector<std::string>> members_of(const Field& field) {
  const TYPELIB& names = *typelib_of(field);
  std::vector<std::string> members;
  for (uint i = 0; i < names.count; i++) {
    Bytes text(names.type_names[i], names.type_lengths[i]);
    std::string scratch;
    if (!TextCodec(field.charset(), TextCodec::Escapes::no).to_utf8(&text, &scratch)) return std::nullopt;
    members.emplace_back(text);
  }
  return members;
}

std::optional<Form> form_of(const Field& field) {
  if (field.compression_method() != nullptr) return (field.flags & BLOB_FLAG) != 0 ? Form::blob : Form::varying;
  switch (field.real_type()) {
    case MYSQL_TYPE_TINY:
    case MYSQL_TYPE_SHORT:
    case MYSQL_TYPE_INT24:
    case MYSQL_TYPE_LONG:
    case MYSQL_TYPE_LONGLONG:
      return Form::integer;
    case MYSQL_TYPE_FLOAT:
      return Form::float32;
    case MYSQL_TYPE_DOUBLE:
      return Form::float64;
    case MYSQL_TYPE_NEWDECIMAL:
      return Form::decimal;
    case MYSQL_TYPE_YEAR:
      return Form::year;
    case MYSQL_TYPE_BIT:
      return Form::bit;
    case MYSQL_TYPE_NEWDATE:
      return Form::date;
    case MYSQL_TYPE_TIME2:
      return Form::time;
    case MYSQL_TYPE_DATETIME2:
      return Form::datetime;
    case MYSQL_TYPE_TIMESTAMP2:
      return Form::timestamp;
    case MYSQL_TYPE_STRING:
      return field.has_charset() ? Form::padded : Form::raw;
    case MYSQL_TYPE_VARCHAR:
      return Form::varying;
    case MYSQL_TYPE_ENUM:
      return Form::enumeration;
    case MYSQL_TYPE_SET:
      return Form::set;
    default:
      return (field.flags & BLOB_FLAG) != 0 ? std::optional(Form::blob) : std::nullopt;
  }
}

FieldCodec::FieldCodec(const Field& field, const meta::Column& column)
    : column_(&column),
      charset_(field.has_charset() ? field.charset() : &my_charset_bin),
      text_(charset_, escapes_in(column)),
      form_(form_of(field).value_or(Form::raw)),
      unsigned_(field.is_unsigned()),
      bytes_(field.pack_length()),
      decimals_(field.decimals()),
      compression_(field.compression_method()),
      capacity_(field.field_length) {
  if (form_ == Form::varying) length_bytes_ = static_cast<const Field_varstring&>(field).length_bytes;
  if (form_ == Form::blob) length_bytes_ = static_cast<const Field_blob&>(field).pack_length_no_ptr();
  if (has_own_order() && column.members.empty())
    unlisted_ = std::make_shared<std::vector<std::string>>(members_of(field).value_or(column.members));
}

// ---- from MariaDB

bool FieldCodec::read(const uchar* at, Value* value, std::string* scratch) const {
  switch (form_) {
    case Form::padded:
      return read_text(view_of(at, charset_->lengthsp(reinterpret_cast<const char*>(at), bytes_)), value, scratch);
    case Form::raw:
      return read_text(view_of(at, bytes_), value, scratch);
    case Form::varying:
      return read_stored(view_of(at + length_bytes_, little_endian(at, length_bytes_)), value, scratch);
    case Form::blob: {
      const uchar* data = nullptr;
      std::memcpy(&data, at + length_bytes_, sizeof data);
      return read_stored(view_of(data, little_endian(at, length_bytes_)), value, scratch);
    }
    case Form::enumeration:
    case Form::set:
      return read_members(at, value, scratch);
    case Form::date:
    case Form::time:
    case Form::datetime:
    case Form::timestamp:
      return read_time(at, value);
    default:
      return read_number(at, value, scratch);
  }
}

bool FieldCodec::read_key(const KEY_PART_INFO& part, const uchar* at, Value* value, std::string* scratch) const {
  if (length_bytes_ != 0) return read_text(view_of(at + HA_KEY_BLOB_LENGTH, uint2korr(at)), value, scratch);
  FieldCodec prefix = *this;
  prefix.bytes_ = std::min<uint>(bytes_, part.length);
  return prefix.read(at, value, scratch);
}

bool FieldCodec::read_text(Bytes text, Value* value, std::string* scratch) const {
  const bool valid = text_.to_utf8(&text, scratch);
  *value = Value::of_bytes(text);
  return valid;
}

// A compressed value begins with a byte whose high half names its method; 0 = it is plain.
bool FieldCodec::read_stored(Bytes stored, Value* value, std::string* scratch) const {
  if (compression_ == nullptr || stored.empty()) return read_text(stored, value, scratch);
  const auto* bytes = reinterpret_cast<const uchar*>(stored.data());
  if (*bytes >> 4 == 0) return read_text(stored.substr(1), value, scratch);
  String plain;
  if (compression_->uncompress(&plain, bytes, static_cast<uint>(stored.size()), capacity_) != 0) return false;
  std::string converted;
  if (!read_text({plain.ptr(), plain.length()}, value, &converted)) return false;
  *value = Value::of_bytes(scratch->assign(value->bytes));
  return true;
}

bool FieldCodec::read_number(const uchar* at, Value* value, std::string* scratch) const {
  switch (form_) {
    case Form::integer: {
      const std::uint64_t bits = little_endian(at, bytes_);
      const uint spare = 64 - 8 * bytes_;
      *value = unsigned_ ? Value::of_uint(bits) : Value::of_int(static_cast<std::int64_t>(bits << spare) >> spare);
      return true;
    }
    case Form::float32:
      *value = Value::of_double(load<float>(reinterpret_cast<const char*>(at)));
      return true;
    case Form::float64:
      *value = Value::of_double(load<double>(reinterpret_cast<const char*>(at)));
      return true;
    case Form::year:
      *value = Value::of_uint(*at == 0 ? 0 : 1900u + *at);
      return true;
    case Form::bit:
      *value = Value::of_uint(0);
      for (uint i = 0; i < bytes_; i++) value->u = value->u << 8 | at[i];
      return true;
    default: {
      StringBuffer<DECIMAL_MAX_STR_LENGTH + 1> text;
      my_decimal(at, column_->precision, column_->scale).to_string(&text);
      scratch->clear();
      const Error e =
          store::decimal_from_text({text.ptr(), text.length()}, column_->precision, column_->scale, scratch);
      *value = Value::of_bytes(*scratch);
      return e == Error::ok;
    }
  }
}

MYSQL_TIME FieldCodec::date_at(const uchar* at) const {
  MYSQL_TIME t{};
  if (form_ == Form::date) {
    const auto packed = static_cast<uint>(little_endian(at, 3));
    t.year = packed >> 9;
    t.month = packed >> 5 & 15;
    t.day = packed & 31;
  } else {
    TIME_from_longlong_datetime_packed(&t, my_datetime_packed_from_binary(at, decimals_));
  }
  return t;
}

std::optional<Value> FieldCodec::next_real_day(const uchar* at) const {
  if (form_ != Form::date && form_ != Form::datetime) return std::nullopt;
  const MYSQL_TIME t = date_at(at);
  const bool is_partial = t.month == 0 || t.day == 0;
  if (t.year == 0 || (!is_partial && store::day_number({t.year, t.month, t.day}))) return std::nullopt;
  const std::int64_t day = store::days_of(t.year, is_partial ? std::max(t.month, 1u) : t.month + 1, 1);
  return Value::of_int(form_ == Form::date ? day : day * kDayUs);
}

bool FieldCodec::read_time(const uchar* at, Value* value) const {
  MYSQL_TIME t{};
  if (form_ == Form::timestamp) {
    TimestampValue since{};
    my_timestamp_from_binary(&since, at, decimals_);
    *value = Value::of_int(since.tv_sec * kSecondUs + static_cast<std::int64_t>(since.tv_usec));
    return true;
  }
  if (form_ == Form::time) {
    TIME_from_longlong_time_packed(&t, my_time_packed_from_binary(at, decimals_));
    *value = Value::of_int(t.neg ? -microseconds_of_day(t) : microseconds_of_day(t));
    return true;
  }
  t = date_at(at);
  const std::optional<std::int64_t> day = store::day_number({t.year, t.month, t.day});
  if (day) *value = Value::of_int(form_ == Form::date ? *day : *day * kDayUs + microseconds_of_day(t));
  return day.has_value();
}

bool FieldCodec::read_members(const uchar* at, Value* value, std::string* scratch) const {
  const std::uint64_t number = little_endian(at, bytes_);
  const std::vector<std::string>& members = this->members();
  if (form_ == Form::enumeration) {
    if (number > members.size()) return false;
    *value = Value::of_bytes(number == 0 ? store::error_member(members) : Bytes(members[number - 1]));
    return true;
  }
  scratch->clear();
  for (std::size_t i = 0; i < members.size(); i++) {
    if ((number >> i & 1) != 0) scratch->append(members[i]).push_back(',');
  }
  if (scratch->size() > 1) scratch->pop_back();  // a lone comma tells the empty member from the empty set
  *value = Value::of_bytes(*scratch);
  return true;
}

bool FieldCodec::orders_alike(const Value& value) const {
  if (form_ != Form::date && form_ != Form::datetime) return !has_own_order();
  const std::int64_t day = form_ == Form::date ? value.i : day_of(value.i);
  return day >= store::kFirstDay || day == store::kZeroDate;
}

// ---- to MariaDB

bool FieldCodec::write(const Value& value, uchar* at, std::string* scratch) const {
  switch (form_) {
    case Form::integer:
      std::memcpy(at, &value.u, bytes_);
      return true;
    case Form::float32: {
      const auto number = static_cast<float>(value.d);
      std::memcpy(at, &number, sizeof number);
      return true;
    }
    case Form::float64:
      std::memcpy(at, &value.d, sizeof value.d);
      return true;
    case Form::decimal:
      return write_decimal(value.bytes, at);
    case Form::year:
      *at = static_cast<uchar>(value.u == 0 ? 0 : value.u - 1900);
      return true;
    case Form::bit:
      for (uint i = 0; i < bytes_; i++) at[i] = static_cast<uchar>(value.u >> 8 * (bytes_ - 1 - i));
      return true;
    case Form::date:
    case Form::time:
    case Form::datetime:
    case Form::timestamp:
      return write_time(value.i, at);
    case Form::enumeration:
    case Form::set:
      return write_members(value.bytes, at);
    default:
      return write_text(value.bytes, at, scratch);
  }
}

// Only a value that fills its BLOB has no room for the first byte, and really needs compression.
bool FieldCodec::compress(Bytes* text, std::string* scratch) const {
  std::string stored = std::string(1, '\0').append(*text);
  if (stored.size() > capacity_) {
    SCOPE_VALUE(current_thd->variables.column_compression_zlib_level, 9u);
    stored.resize(compression_->compress(current_thd, stored.data(), text->data(), static_cast<uint>(text->size())));
  }
  *text = *scratch = std::move(stored);
  return !text->empty();
}

bool FieldCodec::write_text(Bytes text, uchar* at, std::string* scratch) const {
  if (!text_.from_utf8(&text, scratch)) return false;
  if (compression_ != nullptr && !text.empty() && !compress(&text, scratch)) return false;
  const std::uint64_t size = text.size();
  if (form_ == Form::blob) {
    if (size >> 8 * length_bytes_ != 0) return false;
    const char* data = text.empty() ? "" : text.data();
    std::memcpy(at, &size, length_bytes_);
    std::memcpy(at + length_bytes_, &data, sizeof data);
    return true;
  }
  if (size > bytes_ - length_bytes_) return false;
  std::memcpy(at, &size, length_bytes_);
  char* data = reinterpret_cast<char*>(at) + length_bytes_;
  text.copy(data, size);
  if (form_ != Form::varying) charset_->fill(data + size, bytes_ - size, charset_->pad_char);
  return true;
}

bool FieldCodec::write_decimal(Bytes stored, uchar* at) const {
  if (stored.size() <= sizeof(std::int64_t)) {
    std::int64_t digits = static_cast<uchar>(stored.front()) - 0x80;
    for (const char byte : stored.substr(1)) digits = digits * 256 + static_cast<uchar>(byte);
    pack_decimal(digits, column_->precision, column_->scale, at);
    return true;
  }
  const std::string text = store::decimal_to_text(stored, column_->scale);
  my_decimal number;
  char* end = nullptr;
  str2my_decimal(0, text.data(), text.size(), &my_charset_latin1, &number, const_cast<const char**>(&end));
  return number.to_binary(at, column_->precision, column_->scale, 0) == E_DEC_OK;
}

bool FieldCodec::write_time(std::int64_t value, uchar* at) const {
  MYSQL_TIME t{};
  if (form_ == Form::timestamp) {
    value = std::max<std::int64_t>(value, 0);  // the zero date
    const TimestampValue since{value / kSecondUs, static_cast<std::uint32_t>(value % kSecondUs)};
    my_timestamp_to_binary(&since, at, decimals_);
    return since.tv_sec <= TIMESTAMP_MAX_VALUE;
  }
  if (form_ == Form::time) {
    t.neg = value < 0 ? 1 : 0;
    set_time_of_day(std::abs(value), &t);
    my_time_packed_to_binary(TIME_to_longlong_time_packed(&t), at, decimals_);
    return true;
  }
  const std::int64_t day = form_ == Form::date ? value : day_of(value);
  const store::Date date = store::date_of(day);
  t.year = static_cast<uint>(date.year);
  t.month = date.month;
  t.day = date.day;
  if (form_ == Form::date) {
    const uint packed = t.year << 9 | t.month << 5 | t.day;
    std::memcpy(at, &packed, 3);
  } else {
    set_time_of_day(value - day * kDayUs, &t);
    my_datetime_packed_to_binary(TIME_to_longlong_datetime_packed(&t), at, decimals_);
  }
  return true;
}

bool FieldCodec::write_members(Bytes text, uchar* at) const {
  const std::vector<std::string>& members = this->members();
  std::uint64_t number = 0;
  for (const Bytes member : form_ == Form::set ? split_words(text, ",") : std::vector{text}) {
    const auto place = static_cast<std::size_t>(std::find(members.begin(), members.end(), member) - members.begin());
    if (place == members.size() && (member.empty() || (form_ != Form::set && member == store::error_member(members))))
      continue;
    if (place == members.size()) return false;
    number |= form_ == Form::set ? std::uint64_t{1} << place : place + 1;
  }
  if (form_ == Form::set && unlisted_ != nullptr &&
      (text.starts_with(',') || text.ends_with(',') || text.find(",,") != Bytes::npos)) {
    const auto empty = std::ranges::find(members, "");
    if (empty != members.end()) number |= std::uint64_t{1} << (empty - members.begin());
  }
  std::memcpy(at, &number, bytes_);
  return true;
}

}  // namespace ndb::mariadb
