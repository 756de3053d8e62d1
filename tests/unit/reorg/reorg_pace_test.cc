// How fast a mover works, by what clients wait for and by what an operator wants.
#include <catch2/catch.hpp>

#include "reorg/pace.h"

using namespace ndb;
using namespace ndb::reorg;

namespace {

struct Clients : RowAccess {
  Histogram times;
  std::uint64_t operations = 0;
  void wait_for(Time each, int requests) {
    for (int i = 0; i < requests; i++) times.add(each);
    operations += static_cast<std::uint64_t>(requests);
  }
  bool is_primary(FragmentRef) const override { return true; }
  Taken take(FragmentRef, std::span<const FragmentId>, std::uint64_t, std::size_t, Writer&) override { return {}; }
  void release(std::uint32_t) override {}
  bool lock_again(FragmentRef, Bytes, std::uint64_t) override { return true; }
  Error put(FragmentRef, Bytes, std::uint64_t) override { return Error::ok; }
  std::uint64_t outcomes(FragmentRef, std::uint64_t, Writer&) const override { return 0; }
  void end_of_outcomes(FragmentRef, FragmentId, Writer&) const override {}
  Error put_outcomes(FragmentRef, Bytes, std::uint64_t) override { return Error::ok; }
  std::uint64_t drop(FragmentRef, std::uint64_t, std::size_t, std::uint32_t*, bool*) override { return 0; }
  bool freeze(FragmentRef, std::uint16_t, std::uint16_t) override { return true; }
  bool quiet(FragmentRef, std::uint16_t, std::uint16_t) override { return true; }
  store::BucketSum sum(FragmentRef, std::uint16_t) const override { return {}; }
  Sequence appended(FragmentRef) const override { return 0; }
  bool visible(FragmentRef, Sequence) const override { return true; }
  Epoch epoch() const override { return 1; }
  std::uint64_t served() const override { return operations; }
  Histogram service_times() const override { return times; }
};

struct Working {
  Clients clients;
  Pace pace;
  Time now = kSecond;
  // A tenth of a second with a thousand requests, then a step. Answers the pause after it.
  Time pause_after(Time each) {
    now += 100 * kMillisecond;
    clients.wait_for(each, 1000);
    pace.look(now, clients, true);
    pace.began();
    return pace.due() - now;
  }
};

meta::Pace with(std::uint64_t rows_per_s, std::uint32_t max_p99_us) { return {rows_per_s, max_p99_us, false}; }

}  // namespace

TEST_CASE("the pause grows while clients wait too long, and shrinks when they do not") {
  Working w;
  w.pace.set(with(0, 5000), 1);
  w.pause_after(kMillisecond);  // what was before the job does not count
  Time pause = w.pause_after(20 * kMillisecond);
  CHECK(pause > Pace::kPause);
  for (int i = 0; i < 20; i++) {
    const Time longer = w.pause_after(20 * kMillisecond);
    CHECK((longer > pause || longer == Pace::kPauseMax));
    pause = longer;
  }
  CHECK(pause == Pace::kPauseMax);
  CHECK(w.pace.rows(512, 256) == 64);  // and steps are shorter
  const Time same = w.pause_after(4500 * kMicrosecond);
  CHECK((same == pause && w.pause_after(4500 * kMicrosecond) == pause));  // close to the limit: as it is
  for (int i = 0; i < 60; i++) {
    const Time shorter = w.pause_after(300 * kMicrosecond);
    CHECK((shorter < pause || shorter == Pace::kPauseMin));
    pause = shorter;
  }
  CHECK(pause == Pace::kPauseMin);
}

TEST_CASE("clients of the worker that receives the rows count, too") {
  Working receiver, w;
  w.pace.set(with(0, 5000), 1);
  receiver.pause_after(kMillisecond);
  CHECK(receiver.pace.busy() == 0);
  receiver.pause_after(50 * kMillisecond);
  CHECK(receiver.pace.busy() != 0);
  w.pause_after(100 * kMicrosecond);
  const Time before = w.pause_after(100 * kMicrosecond);
  w.pace.receiver_is(receiver.pace.busy());
  CHECK(w.pause_after(100 * kMicrosecond) > before);
}

TEST_CASE("without a limit the pause is always the same, whatever clients wait for") {
  Working w;
  for (int i = 0; i < 5; i++) CHECK(w.pause_after(kSecond) == Pace::kPause);
}

TEST_CASE("a rate is shared by the movers, beside clients and without them") {
  for (const bool clients : {false, true}) {
    Working w;
    w.pace.set(with(1000, 0), 4);
    std::uint64_t moved = 0;
    const Time end = w.now + 20 * kSecond;
    while (w.now < end) {
      if (clients) w.clients.wait_for(kMillisecond, 1);
      w.pace.look(w.now, w.clients, true);
      if (w.pace.due() <= w.now) {
        const std::size_t n = w.pace.rows(512, 256);
        w.pace.began();
        w.pace.moved(static_cast<std::uint32_t>(n));
        moved += n;
      }
      w.now += kMillisecond;
    }
    CHECK(moved >= 4900);  // 250 a second, for 20 seconds
    CHECK(moved <= 5050);
  }
}

TEST_CASE("nothing is due while the job is paused, and at once when it continues") {
  Working w;
  w.pace.set({0, 0, true}, 1);
  w.pace.look(w.now, w.clients, true);
  CHECK(w.pace.due() == kNever);
  w.pace.set({}, 1);
  CHECK(w.pace.due() <= w.now);
}
