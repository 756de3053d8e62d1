// A *record* is a struct that names its members once, for its forms on the wire (wire/records.h) and in JSON
// (view/json_records.h). A member is a number, a text, a record, or a vector of these.
//
//   struct Point { int x = 0, y = 0; NDB_FIELDS(x, y) };
#pragma once
#include <string_view>

#define NDB_FIELDS(...)                                         \
  static constexpr std::string_view kFieldNames = #__VA_ARGS__; \
  void with_fields(auto use) { use(__VA_ARGS__); }              \
  void with_fields(auto use) const { use(__VA_ARGS__); }

namespace ndb {

template <class T>
concept HasFields = !T::kFieldNames.empty();

}  // namespace ndb
