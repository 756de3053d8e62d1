// Numbers for people.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace ndb::view {

std::string show_bytes(std::uint64_t bytes);  // "1.5 MiB"
std::string show_count(std::uint64_t n);      // "1,024,000"
std::string show_seconds(double s);           // "1.4 s", "3 min 20 s"
std::string show_us(std::uint64_t us);        // "35 µs", "1.2 ms", "3.0 s"
std::string show_when(std::int64_t seconds);  // seconds since 1970 -> "2026-11-20 19:49:37", UTC
template <class Id>
std::string join_ids(const std::vector<Id>& ids, std::string_view separator = ",") {
  std::string out;
  for (Id id : ids) {
    if (!out.empty()) out += separator;
    out += std::to_string(id);
  }
  return out;
}

}  // namespace ndb::view
