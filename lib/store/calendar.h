// Dates, and the numbers of days that rows hold (value.h).
#pragma once
#include <chrono>
#include <optional>

#include "store/value.h"

namespace ndb::store {

inline constexpr std::int64_t kSecondUs = 1'000'000;
inline constexpr std::int64_t kDayUs = 86'400 * kSecondUs;

inline std::chrono::year_month_day gregorian_date(std::int64_t y, unsigned m, unsigned d) {
  return {std::chrono::year(static_cast<int>(y)), std::chrono::month(m), std::chrono::day(d)};
}
// Days since 1970-01-01.
inline std::int64_t days_of(std::int64_t y, unsigned m, unsigned d) {
  return std::chrono::sys_days(gregorian_date(y, m, d)).time_since_epoch().count();
}

struct Date {
  std::int64_t year;
  unsigned month, day;
};
inline Date date_of(std::int64_t z) {
  if (z >= kZeroDate && z < kFirstDay) {
    const auto n = static_cast<unsigned>((z - kZeroDate) % kZeroDatesPerYear);
    return {(z - kZeroDate) / kZeroDatesPerYear, n < 32 ? 0 : n - 31, n < 32 ? n : 0};
  }
  const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(z))};
  return {int{date.year()}, unsigned{date.month()}, unsigned{date.day()}};
}

// Nothing: there is no such day, as the 30th of February. The month or the day may be 0, as in MySQL.
inline std::optional<std::int64_t> day_number(const Date& date) {
  const auto [y, m, d] = date;
  if (m > 12 || d > 31) return std::nullopt;
  const std::int64_t days =
      m != 0 && d != 0 ? days_of(y, m, d) : kZeroDate + y * kZeroDatesPerYear + (m == 0 ? d : 31 + m);
  const Date back = date_of(days);
  return back.month == m && back.day == d ? std::optional(days) : std::nullopt;
}

}  // namespace ndb::store
