#include <catch2/catch.hpp>

#include "client/links/gatherer.h"

using namespace ndb;
using client::Gatherer;

namespace {

constexpr Time kFast = 50 * kMicrosecond;
constexpr std::uint32_t kDeep = Gatherer::kDeepPipeline;

struct GatheringLink {
  Gatherer gatherer;
  Writer sent;
  Time now = kSecond;
  std::uint32_t request = 0;

  void add(bool writes = false) {
    gatherer.buffer().u32(++request);
    gatherer.added(request, writes);
  }
  void send(bool writes = false) {
    add(writes);
    gatherer.release(now, sent);
  }
  void exchange(int times, Time takes, bool writes = false) {
    for (int i = 0; i < times; i++) {
      send(writes);
      gatherer.answered(now += takes, request);
    }
  }
  // Sends one request, and tells whether the next one has to wait for its answer.
  bool next_waits(std::uint32_t open = kDeep) {
    send();
    add();
    return gatherer.due(open) > now;
  }
};

GatheringLink congested_link() {
  GatheringLink link;
  link.exchange(1, kFast);
  link.exchange(4, 3 * kFast);
  return link;
}

}  // namespace

TEST_CASE("requests do not wait on a link that is merely long") {
  GatheringLink link;
  link.exchange(20, 10 * kMillisecond);
  link.exchange(20, 21 * kMillisecond, true);
  CHECK_FALSE(link.next_waits());
}

TEST_CASE("requests for a busy node wait for its last answer, and leave in their order") {
  GatheringLink link = congested_link();
  REQUIRE(link.next_waits());
  link.add();
  link.gatherer.answered(link.now, 1);
  CHECK(link.gatherer.due(kDeep) == link.now + Gatherer::kPatience);
  link.gatherer.answered(link.now, link.request - 2);
  CHECK(link.gatherer.due(kDeep) <= link.now);
  link.gatherer.release(link.now, link.sent);
  CHECK(link.gatherer.empty());
  Reader sent(link.sent.view());
  for (std::uint32_t request = 1; request <= link.request; request++) CHECK(sent.u32() == request);
  CHECK(sent.done());
}

TEST_CASE("a client with few transactions, or with enough for a frame, does not wait") {
  CHECK_FALSE(congested_link().next_waits(kDeep - 1));
  GatheringLink link = congested_link();
  REQUIRE(link.next_waits());
  for (std::uint32_t i = 1; i < Gatherer::kEnough; i++) link.add();
  CHECK(link.gatherer.due(kDeep) <= link.now);
}

TEST_CASE("gathering ends when the node answers quickly again") {
  GatheringLink link = congested_link();
  link.exchange(8, kFast);
  CHECK_FALSE(link.next_waits());
}

TEST_CASE("a few requests for a busy node also wait for other nodes' answers, but not for long") {
  GatheringLink link = congested_link();
  const Time released = link.now - 3 * kFast, other = link.now + kMillisecond;
  link.add();
  CHECK(link.gatherer.due(kDeep) <= link.now);
  CHECK(link.gatherer.due(kDeep, other) == other);
  CHECK(link.gatherer.due(kDeep, link.now + kSecond) == released + Gatherer::kPatience);
  for (std::uint32_t i = 1; i < Gatherer::kEnough / 2; i++) link.add();
  CHECK(link.gatherer.due(kDeep, other) <= link.now);
}
