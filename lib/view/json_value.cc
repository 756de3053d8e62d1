#include "view/json_value.h"

#include <charconv>
#include <nlohmann/json.hpp>

namespace ndb::view {

namespace {

constexpr std::size_t kJsonDepthMax = 64;  // a value is destroyed by recursion

// Builds the value from the parser's events. The library's own tree allocates in its destructor, which would end an SQL
// server that is short of memory.
class JsonBuilder final : public nlohmann::json::json_sax_t {
 public:
  using Kind = JsonValue::Kind;
  JsonValue root;

  bool null() override { return add(Kind::null), true; }
  bool boolean(bool value) override { return scalar(Kind::boolean, value ? "true" : "false"); }
  bool number_integer(number_integer_t value) override { return scalar(Kind::number, std::to_string(value)); }
  bool number_unsigned(number_unsigned_t value) override { return scalar(Kind::number, std::to_string(value)); }
  bool number_float(number_float_t value, const string_t&) override {
    return scalar(Kind::number, nlohmann::json(value).dump());
  }
  bool string(string_t& value) override { return scalar(Kind::text, value); }
  bool binary(binary_t&) override { return false; }
  bool start_object(std::size_t) override { return open(Kind::object); }
  bool key(string_t& name) override { return open_.back()->members.push_back({name, {}}), true; }
  bool end_object() override { return open_.pop_back(), true; }
  bool start_array(std::size_t) override { return open(Kind::list); }
  bool end_array() override { return open_.pop_back(), true; }
  bool parse_error(std::size_t, const std::string&, const nlohmann::json::exception&) override { return false; }

 private:
  JsonValue& add(Kind kind) {
    JsonValue& value = open_.empty()                      ? root
                       : open_.back()->kind == Kind::list ? open_.back()->items.emplace_back()
                                                          : open_.back()->members.back().second;
    value.kind = kind;
    return value;
  }
  bool scalar(Kind kind, std::string text) { return add(kind).text = std::move(text), true; }
  bool open(Kind kind) {
    open_.push_back(&add(kind));
    return open_.size() <= kJsonDepthMax;
  }

  std::vector<JsonValue*> open_;  // the lists and objects around the next value
};

}  // namespace

Result<JsonValue> JsonValue::parse(std::string_view json) {
  JsonBuilder builder;
  if (!nlohmann::json::sax_parse(json.begin(), json.end(), &builder))
    return Failure{Error::bad_message, "the management server's answer is no JSON"};
  return std::move(builder.root);
}

const JsonValue& JsonValue::operator[](std::string_view member) const noexcept {
  static const JsonValue none;
  for (const auto& [name, v] : members) {
    if (name == member) return v;
  }
  return none;
}

std::uint64_t JsonValue::number() const noexcept {
  std::uint64_t n = 0;
  if (kind == Kind::number) std::from_chars(text.data(), text.data() + text.size(), n);
  return n;
}

}  // namespace ndb::view
