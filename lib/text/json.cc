#include "text/json.h"

#include <algorithm>

#include "base/text.h"
#include "base/utf8.h"

namespace ndb::text {

void Json::comma() {
  if (!first_) text_ += ',';
  first_ = false;
}
Json& Json::open(char c) {
  comma();
  text_ += c;
  first_ = true;
  return *this;
}
Json& Json::close(char c) {
  text_ += c;
  first_ = false;
  return *this;
}
Json& Json::word(std::string_view w) {
  comma();
  text_ += w;
  return *this;
}
Json& Json::name(std::string_view n) {
  comma();
  quote(n);
  text_ += ':';
  first_ = true;
  return *this;
}
Json& Json::value(std::string_view v) {
  comma();
  quote(v);
  return *this;
}
void Json::quote(std::string_view s) { quote_json(&text_, s); }

void quote_json(std::string* out, std::string_view s) {
  const auto plain = [](char c) { return c >= 0x20 && c < 0x7f && c != '"' && c != '\\'; };
  *out += '"';
  while (true) {
    const auto run = static_cast<std::size_t>(std::ranges::find_if_not(s, plain) - s.begin());
    out->append(s.data(), run);
    s.remove_prefix(run);
    if (s.empty()) break;
    const char c = s[0];
    const auto u = static_cast<unsigned char>(c);
    const std::size_t bytes = code_point_bytes(s);
    if (bytes == 0) {
      *out += "\\ufffd";
    } else if (c == '"' || c == '\\') {
      *out += '\\';
      *out += c;
    } else if (c == '\n') {
      *out += "\\n";
    } else if (u < 0x20 || u == 0x7f) {
      *out += "\\u00";
      put_hex_digits({&c, 1}, out);
    } else {
      out->append(s.data(), bytes);
    }
    s.remove_prefix(bytes == 0 ? 1 : bytes);
  }
  *out += '"';
}

}  // namespace ndb::text
