#include "base/times.h"

#include <chrono>

#include "base/text.h"

namespace ndb {

std::string date_time_text(std::int64_t unix_s) {
  const std::chrono::sys_seconds time{std::chrono::seconds(unix_s)};
  const auto midnight = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date(midnight);
  const std::chrono::hh_mm_ss clock(time - midnight);
  return fmt::format("{:04}-{:02}-{:02} {:02}:{:02}:{:02}", int{date.year()}, unsigned{date.month()},
                     unsigned{date.day()}, clock.hours().count(), clock.minutes().count(), clock.seconds().count());
}

std::optional<std::int64_t> parse_utc_offset(std::string_view text) {
  if (same_name(text, "Z") || same_name(text, "UTC") || same_name(text, "GMT")) return 0;
  if (!text.starts_with('+') && !text.starts_with('-')) return {};
  const int sign = text[0] == '-' ? -1 : 1;
  text.remove_prefix(1);
  std::int64_t seconds = 0;
  for (const int unit : {3600, 60, 1}) {
    std::int64_t n = 0;
    if (text.size() < 2 || text[0] == '-' || !parse_number(text.substr(0, 2), &n) || n > (unit == 3600 ? 18 : 59))
      break;
    seconds += n * unit;
    if (text.size() == 2) return sign * seconds;
    text.remove_prefix(text[2] == ':' ? 3 : 2);
  }
  return {};
}

}  // namespace ndb
