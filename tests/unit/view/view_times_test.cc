// Times as our tools and date(1) print them.
#include <catch2/catch.hpp>

#include "view/numbers.h"
#include "view/times.h"

namespace {

std::int64_t milliseconds_of(std::string_view text) {
  const auto moment = ndb::view::parse_time(text);
  return moment ? moment->time_since_epoch().count() : -1;
}

constexpr std::int64_t kSampleTimeMs = 1'797'516'300'000;  // 2026-12-17 14:05:00 UTC

}  // namespace

TEST_CASE("times: all forms of one moment are equal") {
  const std::string text = GENERATE(
      as<std::string>(), "2026-12-17 14:05:00", "2026-12-17 14:05:00 UTC", "2026-12-17 14:05", "2026-12-17T14:05:00",
      "2026-12-17T14:05:00Z", "2026-12-17T14:05:00.000000Z", " 2026-12-17  14:5:0 ", "2026-12-17T14:05:00+00:00",
      "2026-12-17T15:05:00+01:00", "2026-12-17 15:05:00.000000 +0100", "2026-12-17T10:35:00,000000000-03:30",
      "2026-12-18T03:05+13", "2026-12-17T15+00:55", "@1797516300", "1797516300", "1797516300000");
  CAPTURE(text);
  CHECK(milliseconds_of(text) == kSampleTimeMs);
  CHECK(milliseconds_of(ndb::view::show_when(kSampleTimeMs / 1000)) == kSampleTimeMs);
}

TEST_CASE("times: a fraction is cut to milliseconds") {
  CHECK(milliseconds_of("2026-12-17 14:05:00.5") == kSampleTimeMs + 500);
  CHECK(milliseconds_of("2026-12-17 14:05:00.123999") == kSampleTimeMs + 123);
  CHECK(milliseconds_of("@1797516300.04") == kSampleTimeMs + 40);
}

TEST_CASE("times: what is wrong or ambiguous is refused") {
  const std::string text =
      GENERATE(as<std::string>(), "", "@", "@0", "@-5", "@99999999999", "4711", "now", "2026-12-17", "2026-12-17 ",
               "2026-02-29 00:00", "2026-00-01 00:00", "2026-12-17 24:00", "2026-12-17 14:60", "2026-12-17 14:05:99",
               "2026-12-17 1405", "2026-12-17 14:05:", "2026-12-17 14:05:00.", "2026-12-17 14:05:00 CET",
               "2026-12-17 14:05:00 UTC+1", "2026-12-17 14:05:00+1", "2026-12-17 14:05:00+100",
               "2026-12-17 14:05:00+01:0", "2026-12-17 02:05:00 PM", "1969-12-31 23:59:59", "2106-01-01 00:00",
               "2026-12-17 14:05:00." + std::string(ndb::view::kTimeBytesMax, '0'));
  CAPTURE(text);
  CHECK(milliseconds_of(text) == -1);
}
