// Lists in statements, sentences and JSON.
#pragma once
#include <ranges>
#include <string>
#include <vector>

namespace ndb::sizing {

// "a, b, c"
inline std::string joined(const std::vector<std::string>& items) {
  return items | std::views::join_with(std::string_view(", ")) | std::ranges::to<std::string>();
}

}  // namespace ndb::sizing
