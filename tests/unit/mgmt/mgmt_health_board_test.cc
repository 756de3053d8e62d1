// The ages of failures, when the clocks of the servers differ.
#include <catch2/catch.hpp>

#include "mgmt/health_board.h"
#include "mgmt/report.h"

using namespace ndb;

TEST_CASE("health board: a witness counts the age of a failure on its own clock") {
  constexpr std::int64_t kNoon_s = 1'700'000'000;
  const std::int64_t skew_s = GENERATE(-3600, 3600);  // of the leader's clock
  const bool is_witness = GENERATE(false, true);
  meta::Catalog c;
  c.nodes[1].id = 1;
  mgmt::HealthBoard board;
  for (const Time now : {100 * kSecond, 105 * kSecond}) board.step(now, kNoon_s, c, is_witness);

  c.version++;
  c.nodes[1].failed_s = kNoon_s + skew_s;
  c.nodes[1].outages = {{kNoon_s + skew_s, 1, true}};
  board.step(106 * kSecond, kNoon_s, c, true);
  mgmt::Seen seen;
  seen.now_s = kNoon_s + 86400;  // somebody has set this host's clock meanwhile
  board.describe(113 * kSecond, c, &seen);

  const std::uint64_t expected_s = !is_witness && skew_s < 0 ? 3607 : 7;
  CHECK(seen.failed_for_s.at(1) == expected_s);
  CHECK(seen.health.at(1).outages.at(0).age_s == expected_s);
}
