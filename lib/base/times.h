// Times as text. Nothing here reads a clock or the database of time zones.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ndb {

std::string date_time_text(std::int64_t unix_s);  // "2026-11-20 19:20:39"
// "Z", "UTC", "+01", "-0330", "+05:45": seconds east of Greenwich.
std::optional<std::int64_t> parse_utc_offset(std::string_view text);

}  // namespace ndb
