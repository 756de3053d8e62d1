// Conversions of text that every folder needs, and fmt::format().
#pragma once
#include <fmt/format.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"

namespace ndb {

inline char lower(char c) noexcept { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }
inline std::string lowered(std::string s) {
  for (char& c : s) c = lower(c);
  return s;
}
// Names of tables, columns and parameters: the case of ASCII letters does not matter.
inline bool same_name(std::string_view a, std::string_view b) noexcept {
  if (a.size() != b.size()) return false;
  for (std::size_t i = 0; i < a.size(); i++) {
    if (lower(a[i]) != lower(b[i])) return false;
  }
  return true;
}

inline constexpr char kHexDigits[] = "0123456789abcdef";
// Appends two digits for each byte.
inline void put_hex_digits(Bytes bytes, std::string* out) {
  for (const char c : bytes) {
    *out += kHexDigits[static_cast<unsigned char>(c) >> 4];
    *out += kHexDigits[static_cast<unsigned char>(c) & 15];
  }
}
// 16 digits.
inline std::string hex(std::uint64_t v) {
  std::string s(16, '0');
  for (std::size_t i = 16; i-- > 0; v >>= 4) s[i] = kHexDigits[v & 15];
  return s;
}

// The bytes as lines of 76 characters, each with a line end.
std::string base64_encode(Bytes bytes);
inline constexpr std::size_t kBase64LineBytes = 57;
constexpr std::size_t base64_size(std::size_t bytes) {
  return (bytes + 2) / 3 * 4 + (bytes + kBase64LineBytes - 1) / kBase64LineBytes;
}
// Appends nothing and returns false when the text is not base64. White space is skipped.
bool base64_decode(Bytes text, std::string* out);

// Without white space at both ends.
std::string_view trim(std::string_view s);
std::vector<std::string_view> split_words(std::string_view s, std::string_view separators = " \t,");
// The whole text must be a decimal number.
bool parse_number(std::string_view text, std::int64_t* number);
std::string node_list(const std::vector<NodeId>& ids);  // "node 1", "nodes 1, 2"

}  // namespace ndb
