// Records (base/fields.h) as JSON objects.
#pragma once
#include "base/fields.h"
#include "base/text.h"
#include "text/json.h"
#include "view/json_value.h"
#include "view/letters.h"

namespace ndb::view {

// Calls use(name, member) for each.
template <class Record, class Use>
void each_field(Record& record, Use use) {
  static const std::vector<std::string_view> names = split_words(Record::kFieldNames);
  record.with_fields([&](auto&... members) {
    auto name = names.begin();
    (use(*name++, members), ...);
  });
}

template <class T>
void write_json(text::Json& j, const T& value) {
  if constexpr (std::is_integral_v<T> || std::is_same_v<T, std::string>) {
    j.value(value);
  } else if constexpr (std::is_enum_v<T>) {
    j.value(static_cast<std::uint64_t>(value));
  } else if constexpr (HasFields<T>) {
    j.object();
    each_field(value, [&](std::string_view name, const auto& member) { write_json(j.name(name), member); });
    j.end_object();
  } else {
    j.array();
    for (const auto& item : value) write_json(j, item);
    j.end_array();
  }
}

// Texts come from users and go to terminals, so they are made printable.
template <class T>
void read_json(const JsonValue& json, T& value) {
  if constexpr (std::is_same_v<T, bool>) {
    value = json.boolean();
  } else if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
    value = static_cast<T>(json.number());
  } else if constexpr (std::is_same_v<T, std::string>) {
    value = printable(json.text);
  } else if constexpr (HasFields<T>) {
    each_field(value, [&](std::string_view name, auto& member) { read_json(json[name], member); });
  } else {
    for (const JsonValue& item : json.items) read_json(item, value.emplace_back());
  }
}

template <class T>
std::string json_of_record(const T& record) {
  text::Json j;
  write_json(j, record);
  return j.take();
}

template <class T>
Result<T> parse_record(std::string_view json) {
  const auto value = JsonValue::parse(json);
  if (!value) return value.failure();
  T record;
  read_json(*value, record);
  return record;
}

}  // namespace ndb::view
