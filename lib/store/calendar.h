// Dates, and the numbers of days that rows hold (value.h).
#pragma once
#include <optional>

#include "store/value.h"

namespace ndb::store {

inline constexpr std::int64_t kSecondUs = 1'000'000;
inline constexpr std::int64_t kDayUs = 86'400 * kSecondUs;

// Days since 1970-01-01 of a Gregorian date and back (Howard Hinnant, chrono-compatible low-level date algorithms).
inline std::int64_t days_of(std::int64_t y, unsigned m, unsigned d) {
  y -= m <= 2 ? 1 : 0;
  const std::int64_t era = (y >= 0 ? y : y - 399) / 400;
  const auto yoe = static_cast<unsigned>(y - era * 400);
  const unsigned doy = (153 * (m + (m > 2 ? -3u : 9u)) + 2) / 5 + d - 1;
  const unsigned doe = yoe * 365 + yoe / 4 - yoe / 100 + doy;
  return era * 146097 + static_cast<std::int64_t>(doe) - 719468;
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
  z += 719468;
  const std::int64_t era = (z >= 0 ? z : z - 146096) / 146097;
  const auto doe = static_cast<unsigned>(z - era * 146097);
  const unsigned yoe = (doe - doe / 1460 + doe / 36524 - doe / 146096) / 365;
  const unsigned doy = doe - (365 * yoe + yoe / 4 - yoe / 100);
  const unsigned mp = (5 * doy + 2) / 153;
  const unsigned month = mp < 10 ? mp + 3 : mp - 9;
  return {static_cast<std::int64_t>(yoe) + era * 400 + (month <= 2 ? 1 : 0), month, doy - (153 * mp + 2) / 5 + 1};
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
