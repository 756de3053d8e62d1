// Requests that wait for a read lease.
#include <catch2/catch.hpp>
#include <string>

#include "base/work.h"
#include "env/limits.h"
#include "node/held_requests.h"

using namespace ndb;

namespace {

// The lease ends at 6000, and the read lease at 250.
struct Waiting {
  node::HeldRequests held;

  Waiting() { held.set_leases(6000, 250); }
  void arrives(Time now, const std::string& body, env::LinkId link = 1) {
    REQUIRE(held.must_hold(now));
    const wire::Message m{.body = body};
    held.hold(now, {&m, 1}, link);
  }
  // The first letters of the messages that are released.
  std::string step(Time now, std::uint64_t units_each = 0) {
    std::string letters;
    held.release(now, [&](const wire::Message& m, env::LinkId) {
      letters += m.body.front();
      work::add(units_each);
    });
    return letters;
  }
};

}  // namespace

TEST_CASE("a request waits for a read lease that covers its arrival, however late that is known") {
  Waiting w;
  CHECK_FALSE(w.held.must_hold(249));
  w.arrives(250, "a");
  w.arrives(400, "b");
  CHECK(w.step(900).empty());
  w.held.set_leases(6100, 350);
  CHECK(w.step(1000) == "a");
  w.held.set_leases(7000, 1250);
  w.arrives(1050, "c");  // it must not overtake
  CHECK(w.step(1050) == "bc");
  CHECK_FALSE(w.held.must_hold(1060));
}

TEST_CASE("requests wait no longer than the ordinary lease, and end with their link") {
  Waiting w;
  w.arrives(300, "a", 1);
  w.arrives(300, "b", 2);
  w.held.forget(1);
  CHECK(w.held.wake(300) == 6000);
  CHECK(w.step(6000) == "b");
  CHECK_FALSE(w.held.must_hold(6000));
}

TEST_CASE("held requests are released in bounded steps, unless they take too much memory") {
  Waiting w;
  w.arrives(300, "a");
  w.arrives(300, "b");
  w.held.set_leases(6100, 350);
  CHECK(w.step(310, limits::kStepWorkMax) == "a");
  CHECK(w.held.wake(310) == 310);
  w.arrives(310, std::string(node::HeldRequests::kBytesMax, 'c'));
  w.arrives(310, "d");
  CHECK(w.step(310, limits::kStepWorkMax) == "bc");
}
