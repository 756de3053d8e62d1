#include "load/server_types.h"

#include <arpa/inet.h>

#include <cmath>

#include "base/text.h"
#include "store/text.h"

namespace ndb::loading {
namespace {

using Type = schema::FieldNote::Type;

// MariaDB stores the groups of versions 1 to 5 in reverse order, and refuses what would look like those.
std::optional<std::string> uuid_of(Bytes text) {
  constexpr std::size_t kUuidBytes = 16;
  std::string digits(text), bytes;
  std::erase(digits, '-');
  if (digits.size() != 2 * kUuidBytes || !store::bytes_from_hex("0x" + digits, &bytes)) return std::nullopt;
  const auto version = static_cast<std::uint8_t>(bytes[6]), variant = static_cast<std::uint8_t>(bytes[8]);
  if (version >= 0x80 && variant != 0 && variant <= 0x80) return std::nullopt;
  if (version == 0 || version >= 0x60 || variant < 0x80) return bytes;
  return bytes.substr(10) + bytes.substr(8, 2) + bytes.substr(6, 2) + bytes.substr(4, 2) + bytes.substr(0, 4);
}

std::optional<std::string> address_of(int family, std::size_t size, Bytes text) {
  std::string bytes(size, '\0');
  if (text.find('\0') != Bytes::npos || ::inet_pton(family, std::string(text).c_str(), bytes.data()) != 1)
    return std::nullopt;
  return bytes;
}

// Four bytes of SRID, and then well-known binary.
bool is_geometry(Bytes bytes) {
  constexpr std::size_t kOrderAt = 4, kHeadBytes = 9;
  constexpr std::uint32_t kKindsOfGeometry = 7;
  if (bytes.size() < kHeadBytes || bytes[kOrderAt] != 1) return false;
  const auto kind = load<std::uint32_t>(bytes.data() + kOrderAt + 1);
  return kind >= 1 && kind <= kKindsOfGeometry;
}

bool fit_number(const schema::FieldNote& note, const meta::Column& column, store::Value* value, std::string* room) {
  std::string text;
  store::value_to_text(column, *value, &text);
  const double number = std::strtod(text.c_str(), nullptr);
  if (note.has(schema::FieldNote::kUnsigned) && number < 0) return false;
  if (note.digits == 0) return true;
  text = fmt::format("{:.{}f}", number, note.decimals);
  if (std::abs(std::strtod(text.c_str(), nullptr)) >= std::pow(10.0, note.digits - note.decimals)) return false;
  return store::value_from_text(column, text, value, room) == Error::ok;
}

}  // namespace

std::optional<std::string> bytes_of_text(const schema::FieldNote& note, Bytes text) {
  if (note.type == Type::uuid) return uuid_of(text);
  if (note.type == Type::inet6) return address_of(AF_INET6, sizeof(in6_addr), text);
  return note.type == Type::inet4 ? address_of(AF_INET, sizeof(in_addr), text) : std::nullopt;
}

bool fit_to_type(const schema::FieldNote& note, const meta::Column& column, store::Value* value, std::string* room) {
  if (value->is_null() || value->reference) return true;
  if (note.type == Type::geometry) return is_geometry(value->bytes);
  if (note.type != Type::as_stored) return value->bytes.size() == column.length;
  return (note.digits == 0 && !note.has(schema::FieldNote::kUnsigned)) || fit_number(note, column, value, room);
}

}  // namespace ndb::loading
