#include "view/numbers.h"

#include <algorithm>
#include <array>
#include <cstdio>

#include "base/text.h"
#include "base/times.h"

namespace ndb::view {

std::string show_bytes(std::uint64_t bytes) {
  constexpr std::array<const char*, 5> units{"B", "KiB", "MiB", "GiB", "TiB"};
  auto v = static_cast<double>(bytes);
  std::size_t u = 0;
  for (; v >= 1024 && u + 1 < units.size(); ++u) v /= 1024;
  char out[48];
  std::snprintf(out, sizeof out, u == 0 ? "%.0f %s" : "%.1f %s", v, units[u]);
  return out;
}

std::string show_count(std::uint64_t n) {
  std::string s = std::to_string(n);
  for (std::size_t i = s.size(); i > 3; i -= 3) s.insert(i - 3, ",");
  return s;
}

std::string show_seconds(double s) {
  char out[48];
  if (s < 60) {
    std::snprintf(out, sizeof out, "%.1f s", s);
  } else {
    const auto whole = static_cast<long long>(s);
    if (whole < 3600)
      std::snprintf(out, sizeof out, "%lld min %lld s", whole / 60, whole % 60);
    else
      std::snprintf(out, sizeof out, "%lld h %lld min", whole / 3600, whole % 3600 / 60);
  }
  return out;
}

std::string show_when(std::int64_t seconds) {
  constexpr std::int64_t kLast = 253'402'300'799;  // of the year 9999
  return date_time_text(std::clamp<std::int64_t>(seconds, 0, kLast));
}

std::string show_us(std::uint64_t us) {
  char out[48];
  if (us < 1000) return fmt::format("{} µs", us);
  std::snprintf(out, sizeof out,
                us < 10000     ? "%.1f ms"
                : us < 1000000 ? "%.0f ms"
                               : "%.1f s",
                static_cast<double>(us) / (us < 1000000 ? 1e3 : 1e6));
  return out;
}

}  // namespace ndb::view
