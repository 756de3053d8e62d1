// Writes JSON: what replies of the management protocol carry, and what the tools print.
#pragma once
#include <concepts>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

namespace ndb::text {

// The text as a string of JSON, which is UTF-8: other bytes become U+FFFD.
void quote_json(std::string* out, std::string_view s);

// Writes one JSON value. Inside an object every value is preceded by name(). Commas come by themselves.
class Json {
 public:
  Json& object() { return open('{'); }
  Json& end_object() { return close('}'); }
  Json& array() { return open('['); }
  Json& end_array() { return close(']'); }
  Json& name(std::string_view n);
  Json& value(std::string_view v);
  Json& value(const char* v) { return value(std::string_view(v)); }
  Json& value(bool v) { return word(v ? "true" : "false"); }
  template <class T>
  requires(std::is_integral_v<T> && !std::is_same_v<T, bool>) Json& value(T v) { return word(std::to_string(v)); }
  Json& null() { return word("null"); }
  Json& raw(std::string_view json) { return word(json); }  // a value that is JSON already
  template <class T>
  Json& member(std::string_view n, const T& v) {
    return name(n).value(v);
  }
  const std::string& text() const { return text_; }
  std::string take() { return std::exchange(text_, {}); }  // the text so far; the rest continues it

 private:
  Json& open(char c);
  Json& close(char c);
  Json& word(std::string_view w);
  void comma();
  void quote(std::string_view s);
  std::string text_;
  bool first_ = true;  // nothing stands in the innermost container, or a name was just written
};

}  // namespace ndb::text
