#include "base/text.h"

#include <algorithm>
#include <charconv>

namespace ndb {

namespace {
constexpr std::string_view kBase64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
constexpr std::size_t kLineCharacters = kBase64LineBytes / 3 * 4;
}  // namespace

std::string base64_encode(Bytes bytes) {
  std::string out;
  out.reserve(base64_size(bytes.size()));
  std::size_t in_line = 0;
  for (std::size_t i = 0; i < bytes.size(); i += 3) {
    const std::size_t n = std::min<std::size_t>(3, bytes.size() - i);
    std::uint32_t v = 0;
    for (std::size_t k = 0; k < 3; ++k) v = v << 8 | (k < n ? static_cast<std::uint8_t>(bytes[i + k]) : 0u);
    if (in_line == kLineCharacters) {
      out += '\n';
      in_line = 0;
    }
    for (std::size_t k = 0; k < 4; ++k) out += k <= n ? kBase64[v >> (18 - 6 * k) & 63] : '=';
    in_line += 4;
  }
  out += '\n';
  return out;
}

bool base64_decode(Bytes text, std::string* out) {
  std::string bytes;
  bytes.reserve(text.size() / 4 * 3);
  std::uint32_t bits = 0;
  std::size_t digits = 0, pads = 0;
  for (const char c : text) {
    if (c == '\n' || c == '\r' || c == ' ' || c == '\t') continue;
    if (c == '=') {
      pads++;
      continue;
    }
    const std::size_t v = kBase64.find(c);
    if (v == std::string_view::npos || pads != 0) return false;
    bits = bits << 6 | static_cast<std::uint32_t>(v);
    const std::size_t in_group = digits++ % 4;  // every digit but the first one of four completes a byte
    if (in_group != 0) bytes += static_cast<char>(bits >> (6 - 2 * in_group) & 0xff);
  }
  const std::size_t last = digits % 4;
  if (last == 1 || pads > 2 || (pads != 0 && last + pads != 4)) return false;
  *out = std::move(bytes);
  return true;
}

std::string_view trim(std::string_view s) {
  constexpr std::string_view kBlanks = " \t\r\n";
  const std::size_t first = s.find_first_not_of(kBlanks);
  if (first == std::string_view::npos) return {};
  return s.substr(first, s.find_last_not_of(kBlanks) - first + 1);
}

std::vector<std::string_view> split_words(std::string_view s, std::string_view separators) {
  std::vector<std::string_view> found;
  for (std::size_t at = s.find_first_not_of(separators); at != std::string_view::npos;) {
    const std::size_t end = std::min(s.find_first_of(separators, at), s.size());
    found.push_back(s.substr(at, end - at));
    at = s.find_first_not_of(separators, end);
  }
  return found;
}

bool parse_number(std::string_view text, std::int64_t* number) {
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), *number);
  return error == std::errc{} && end == text.data() + text.size() && !text.empty();
}

std::string node_list(const std::vector<NodeId>& ids) {
  std::string out = ids.size() == 1 ? "node " : "nodes ";
  for (std::size_t i = 0; i < ids.size(); i++) out += fmt::format("{}{}", i ? ", " : "", ids[i]);
  return out;
}

}  // namespace ndb
