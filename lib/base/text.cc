#include "base/text.h"

#include <openssl/evp.h>

#include <algorithm>
#include <charconv>
#include <memory>

namespace ndb {

std::string base64_encode(Bytes bytes) {
  std::string out;
  out.reserve(base64_size(bytes.size()));
  do {
    const Bytes piece = bytes.substr(0, kBase64LineBytes);
    unsigned char line[base64_size(kBase64LineBytes)];
    const int n =
        EVP_EncodeBlock(line, reinterpret_cast<const unsigned char*>(piece.data()), static_cast<int>(piece.size()));
    out.append(reinterpret_cast<const char*>(line), static_cast<std::size_t>(n)) += '\n';
    bytes.remove_prefix(piece.size());
  } while (!bytes.empty());
  return out;
}

bool base64_decode(Bytes text, std::string* out) {
  if (text.contains('-')) return false;  // OpenSSL would stop there, as at the end of a PEM block
  const std::unique_ptr<EVP_ENCODE_CTX, void (*)(EVP_ENCODE_CTX*)> context(EVP_ENCODE_CTX_new(), EVP_ENCODE_CTX_free);
  if (!context) throw std::bad_alloc();
  EVP_DecodeInit(context.get());
  std::string bytes(text.size() / 4 * 3, '\0');
  auto* to = reinterpret_cast<unsigned char*>(bytes.data());
  const auto* from = reinterpret_cast<const unsigned char*>(text.data());
  int most = 0, rest = 0;
  if (EVP_DecodeUpdate(context.get(), to, &most, from, static_cast<int>(text.size())) < 0) return false;
  if (EVP_DecodeFinal(context.get(), to + most, &rest) < 0) return false;
  bytes.resize(static_cast<std::size_t>(most) + static_cast<std::size_t>(rest));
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
