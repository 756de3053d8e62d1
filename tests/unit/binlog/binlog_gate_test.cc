#include <catch2/catch.hpp>

#include "binlog/gate.h"

using namespace ndb::binlog;

TEST_CASE("a frozen log answers a question once it has caught up, and does not move for it") {
  Gate gate;
  gate.freeze();
  const Gate::Ticket question = gate.ask();
  CHECK_FALSE(gate.has_answered(question));
  const Gate::Ticket hold = gate.hold();
  CHECK_FALSE(gate.is_open_for(1));
  gate.allow(hold, 5);
  CHECK(gate.is_open_for(5));
  CHECK_FALSE(gate.is_open_for(6));
  gate.reach(5, {});
  gate.release(hold);
  CHECK(gate.has_answered(question));
  CHECK_FALSE(gate.is_open_for(6));
  gate.thaw();
  CHECK(gate.is_open_for(6));
  CHECK_FALSE(gate.has_answered(gate.ask()));
}
