// When the lease of a client's link expires.
#include <catch2/catch.hpp>

#include "node/client_leases.h"

using namespace ndb;

namespace {

struct Leases {
  Leases() { leases.set_interval(kSecond); }
  // The interval that the node asks for; 0 = it says nothing.
  Time beat(Time interval, env::LinkId link = 1) {
    Writer w;
    wire::write_client_heartbeat(w, kControl, interval);
    out.link(link).clear();
    leases.on_heartbeat(link, w.view().substr(wire::kMessageHeaderBytes), out);
    const Bytes answer = out.link(link).view();
    return answer.empty() ? 0 : wire::read_client_heartbeat(answer.substr(wire::kMessageHeaderBytes)).value_or(-1);
  }
  std::size_t closed_in(Time duration) {
    out.closes.clear();
    for (const Time end = now + duration; now < end;) leases.expire(now += limits::kBeat, out, [](env::LinkId) {});
    return out.closes.size();
  }
  bool lasts(Time duration) { return closed_in(duration) == 0 && closed_in(2 * limits::kBeat) == 1; }

  node::ClientLeases leases;
  env::Outbox out;
  Time now = 0;
};

}  // namespace

TEST_CASE_METHOD(Leases, "a client's lease lasts four intervals from its last frame") {
  CHECK(beat(kSecond) == 0);
  CHECK(closed_in(3 * kSecond) == 0);
  leases.on_frame(1);
  CHECK(lasts(4 * kSecond));
  CHECK(closed_in(10 * kSecond) == 0);
}

TEST_CASE_METHOD(Leases, "a shorter interval is asked for once, and counts when the client confirms it") {
  CHECK(beat(5 * kSecond) == kSecond);
  CHECK(beat(5 * kSecond) == 0);
  CHECK(closed_in(20 * kSecond) == 0);
  CHECK(beat(kSecond) == 0);
  CHECK(lasts(4 * kSecond));
}

TEST_CASE_METHOD(Leases, "a longer interval counts from the next heartbeat") {
  beat(kSecond);
  leases.set_interval(3 * kSecond);
  CHECK(beat(kSecond) == 3 * kSecond);
  CHECK(lasts(12 * kSecond));
}

TEST_CASE_METHOD(Leases, "leases do not run while the node stalls or holds its input") {
  beat(kSecond);
  now += 60 * kSecond;
  CHECK(closed_in(kSecond) == 0);
  out.hold_input = true;
  CHECK(closed_in(60 * kSecond) == 0);
  out.hold_input = false;
  CHECK(lasts(3 * kSecond - limits::kBeat));
}

TEST_CASE_METHOD(Leases, "neither a link's next holder nor a malformed heartbeat has a lease") {
  beat(kSecond);
  leases.forget(1);
  leases.on_frame(1);
  leases.on_heartbeat(2, "ab", out);
  beat(0, 3);
  CHECK(closed_in(10 * kSecond) == 0);
}

TEST_CASE_METHOD(Leases, "many leases expire in several steps") {
  for (env::LinkId link = 1; link <= 1000; link++) beat(kSecond, link);
  const std::size_t first = closed_in(4 * kSecond + 2 * limits::kBeat);
  CHECK(first < 100);
  CHECK(first + closed_in(kSecond) == 1000);
}
