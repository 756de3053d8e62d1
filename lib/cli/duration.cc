#include "cli/duration.h"

#include <utility>

#include "base/text.h"

namespace ndb::cli {

std::optional<std::uint64_t> seconds_in(std::string_view duration) {
  constexpr std::pair<std::string_view, std::int64_t> kUnits[] = {{"", 1},     {"s", 1},    {"m", 60},
                                                                  {"min", 60}, {"h", 3600}, {"d", 86400}};
  for (const auto& [unit, seconds] : kUnits) {
    std::int64_t number = 0;
    if (!duration.ends_with(unit) || !parse_number(duration.substr(0, duration.size() - unit.size()), &number))
      continue;
    if (number >= 0 && number <= INT32_MAX) return static_cast<std::uint64_t>(number * seconds);
  }
  return std::nullopt;
}

}  // namespace ndb::cli
