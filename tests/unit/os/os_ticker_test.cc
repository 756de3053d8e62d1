// What renews the leases of an idle program: the ticker, and a loop that only sends.
#include <atomic>
#include <optional>

#include "os/ticker.h"
#include "unit/os/os_world.h"

using namespace ndb;

namespace {

template <class F>
bool eventually(F holds) {
  for (const Time end = os::Loop::now() + 60 * kSecond; os::Loop::now() < end; ::usleep(1000)) {
    if (holds()) return true;
  }
  return false;
}

}  // namespace

TEST_CASE("tickers tick until they end, also after all earlier ones have ended") {
  for (int generation = 0; generation < 2; generation++) {
    std::atomic<int> first{0};
    std::atomic<int> second{0};
    std::optional<os::Ticker> brief([&] { first++; });
    const os::Ticker lasting([&] { second++; });
    REQUIRE(eventually([&] { return first > 0 && second > 0; }));
    brief.reset();
    first = second = 0;
    REQUIRE(eventually([&] { return second > 0; }));
    CHECK(first == 0);
  }
}

TEST_CASE("a loop that only sends delivers its backlog, and keeps the end of a link for its next round") {
  os::TestMachine receiver;
  std::optional<os::Loop> server(std::in_place, receiver);
  const std::uint16_t port = *server->listen("127.0.0.1", 0, false);
  os::TestMachine sender([&](Time, const env::Event& e, env::Outbox& out) {
    if (e.kind == env::EventKind::start) out.connect(1, "127.0.0.1", port);
  });
  os::Loop client(sender);
  REQUIRE(eventually([&] { return server->run_once(0) && client.run_once(0) && sender.count("up 1") == 1; }));
  sender.seen.clear();

  os::put_message(client.outbox().link(1), std::string(std::size_t{12} << 20, 'x'));  // more than sockets hold
  CHECK(eventually([&] {
    client.send_only();
    return server->run_once(0) && receiver.payloads.size() == 1;
  }));

  server.reset();
  CHECK(eventually([&] {
    os::put_message(client.outbox().link(1), "beat");
    client.send_only();
    return client.counts().links == 0;
  }));
  CHECK(sender.seen.empty());
  client.run_once(kSecond);
  CHECK(sender.count("down 1") == 1);
}
