// What a reader of the feed tells the data nodes about itself.
#include "client/feed_reader.h"
#include "unit/client/client_machine_world.h"

using namespace ndb;
using namespace ndb::test;

TEST_CASE("a feed's reader signs off at the node that it leaves, so that the node reports no lag of it") {
  World w(with_catalog());
  client::FeedReader reader({});
  const auto step = [&] {
    reader.step(w.now, w.machine);
    w.run(5 * kMillisecond);
  };
  step();
  REQUIRE(w.expect(wire::Type::feed_state).node == 1);
  const std::string signs_off(2 * sizeof(std::uint64_t), '\0');

  w.run(3 * kSecond);  // node 1 does not answer
  step();
  const World::Sent farewell = w.expect(wire::Type::feed_state);
  CHECK((farewell.node == 1 && farewell.body.ends_with(signs_off)));
  REQUIRE(w.expect(wire::Type::feed_state).node == 2);

  reader.close(w.machine);
  w.run(5 * kMillisecond);
  const World::Sent last = w.expect(wire::Type::feed_state);
  CHECK((last.node == 2 && last.body.ends_with(signs_off)));
  CHECK_FALSE(w.machine.calls().any_open());
}
