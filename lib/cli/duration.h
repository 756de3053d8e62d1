// Durations on the command line.
#pragma once
#include <cstdint>
#include <optional>
#include <string_view>

namespace ndb::cli {

std::optional<std::uint64_t> seconds_in(std::string_view duration);  // "90", "90s", "10m", "2h", "1d"

}  // namespace ndb::cli
