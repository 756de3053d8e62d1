// Points in time as people write them, and as our tools and date(1) print them.
#pragma once
#include <chrono>
#include <optional>
#include <string_view>

namespace ndb::view {

using Moment = std::chrono::sys_time<std::chrono::milliseconds>;
inline constexpr std::size_t kTimeBytesMax = 64;

// DATE, a blank or T, HH[:MM[:SS[.FRACTION]]], and perhaps a zone: Z, UTC, GMT, or an offset such as +01:00, +0100
// or +01. Without one, the time is UTC. Or [@]SECONDS[.FRACTION] since 1970; without the @, it needs ten digits, or 13
// for milliseconds.
// Nothing: it is no such time, or none of the years 1970 to 2105.
std::optional<Moment> parse_time(std::string_view text);

}  // namespace ndb::view
