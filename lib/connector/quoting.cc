#include "connector/quoting.h"

#include <algorithm>

#include "base/text.h"
#include "base/utf8.h"

namespace ndb::connector {
namespace {

std::string enclose(std::string_view text, char quote, std::string_view doubled) {
  std::string sql(1, quote);
  for (const char c : text) sql.append(doubled.contains(c) ? 2 : 1, c);
  return sql + quote;
}

// REQUIRES: it is one character of UTF-8
std::uint32_t code_point_of(std::string_view character) {
  std::uint32_t code = static_cast<unsigned char>(character[0]);
  if (character.size() > 1) code &= 0x7fU >> character.size();
  for (const char c : character.substr(1)) code = code << 6 | (static_cast<unsigned char>(c) & 0x3fU);
  return code;
}

// Controls, unusual spaces, and marks of direction or format.
bool is_invisible(std::uint32_t code) {
  static constexpr std::pair<std::uint32_t, std::uint32_t> kRanges[] = {
      {0, 0x1f},        {0x7f, 0xa0},     {0xad, 0xad},     {0x61c, 0x61c},   {0x1680, 0x1680},
      {0x180e, 0x180e}, {0x2000, 0x200f}, {0x2028, 0x202f}, {0x205f, 0x206f}, {0x3000, 0x3000},
      {0xe000, 0xf8ff}, {0xfeff, 0xfeff}, {0xfff0, 0xfffb}, {0xfffe, 0xffff}, {0xe0000, 0xe00ff}};
  return std::ranges::any_of(kRanges, [&](const auto& range) { return range.first <= code && code <= range.second; });
}

std::string escape_of(std::uint32_t code) {
  if (code == '\n') return "\\n";
  if (code == '\r') return "\\r";
  if (code == '\t') return "\\t";
  if (code <= 0xff) return fmt::format("\\x{:02x}", code);
  if (code <= 0xffff) return fmt::format("\\u{:04x}", code);
  return fmt::format("\\U{:08x}", code);
}

std::string with_escapes(std::string_view bytes, bool (*needs_escape)(std::uint32_t code)) {
  std::string text;
  while (!bytes.empty()) {
    const std::size_t length = code_point_bytes(bytes);
    const std::string_view character = bytes.substr(0, std::max<std::size_t>(length, 1));
    const std::uint32_t code = code_point_of(character);
    if (length == 0 || needs_escape(code))
      text += escape_of(code);
    else
      text += character;
    bytes.remove_prefix(character.size());
  }
  return text;
}

}  // namespace

std::string quote_name(std::string_view name) { return enclose(name, '`', "`"); }

std::string quote_name(std::string_view database, std::string_view name) {
  return quote_name(database) + "." + quote_name(name);
}

std::string literal(std::string_view text) {
  std::string sql = "_utf8 x'";
  put_hex_digits(text, &sql);
  return sql + "'";
}

std::string quote_text(std::string_view text) { return enclose(text, '\'', "'\\"); }

std::size_t quoted_length(std::string_view sql) {
  if (!sql.starts_with('`') && !sql.starts_with('\'')) return 0;
  const char quote = sql[0];
  for (std::size_t at = 1; at < sql.size(); at++) {
    if (sql[at] == '\\' && quote == '\'') {
      at++;
    } else if (sql[at] == quote) {
      if (!sql.substr(at + 1).starts_with(quote)) return at + 1;
      at++;
    }
  }
  return 0;
}

std::string unquote_name(std::string_view quoted) {
  std::string name;
  for (std::size_t at = 1; at + 1 < quoted.size(); at++) {
    name += quoted[at];
    if (quoted[at] == '`') at++;
  }
  return name;
}

std::string as_utf8(std::string_view bytes) {
  return with_escapes(bytes, [](std::uint32_t) { return false; });
}

std::string printable(std::string_view bytes) { return with_escapes(bytes, is_invisible); }

}  // namespace ndb::connector
