#include "meta/names.h"

#include <fmt/format.h>

#include "env/limits.h"

namespace ndb::meta {

std::string wrong_name(std::string_view name) {
  if (name.empty()) return "is empty";
  if (name.size() > limits::kNameBytesMax) return fmt::format("is longer than {} bytes", limits::kNameBytesMax);
  for (const char ch : name) {
    const auto u = static_cast<unsigned char>(ch);
    if (u < 0x20 || u == 0x7f) return "contains a control character";
  }
  if (name.front() == ' ' || name.back() == ' ') return "begins or ends with a blank";
  return {};
}

}  // namespace ndb::meta
