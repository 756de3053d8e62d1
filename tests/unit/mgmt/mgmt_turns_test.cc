// Costly requests of a certificate below the role operator take turns.
#include <algorithm>
#include <catch2/catch.hpp>

#include "unit/mgmt/mgmt_server_world.h"

using namespace ndb;
using namespace ndb::test;

TEST_CASE("an operator is answered while a monitor's costly requests wait for their turns") {
  constexpr Time kCost = 10 * kMillisecond;
  Started w;
  const auto open_as = [&](const char* name, env::Role role) {
    w.out.slot(w.next_link).identity = std::make_shared<env::Identity>(env::Identity{name, "", role, 0, {}});
    return w.open();
  };
  const auto is_answered = [&](env::LinkId link) { return !w.received[link].empty(); };
  std::vector<env::LinkId> monitors(20);
  for (env::LinkId& link : monitors) link = open_as("monitor", env::Role::monitor);
  const env::LinkId person = open_as("operator", env::Role::operator_);

  for (const env::LinkId link : monitors) {
    w.step(event(env::EventKind::text, link, "get status\n\n"));
    if (is_answered(link)) w.now += kCost;
  }
  w.step(event(env::EventKind::text, person, "get status\n\n"));
  CHECK(is_answered(person));
  CHECK(std::ranges::count_if(monitors, is_answered) == 1);

  w.run(kSecond);
  CHECK(std::ranges::all_of(monitors, is_answered));
}
