// A loop tells systemd's watchdog that it turns, also when it has nothing to do.
#include "unit/os/os_world.h"

#include <cstdlib>
#include <sys/un.h>

#include "os/files.h"

using namespace ndb;
using namespace ndb::os;

TEST_CASE("an idle loop feeds the watchdog twice per period", "[os]") {
  TemporaryDirectory dir;
  const std::string path = dir / "notify";
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  REQUIRE(path.size() < sizeof address.sun_path);
  std::memcpy(address.sun_path, path.data(), path.size());
  Fd systemd(::socket(AF_UNIX, SOCK_DGRAM, 0));
  REQUIRE(::bind(systemd.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) == 0);

  ::setenv("NOTIFY_SOCKET", path.c_str(), 1);
  ::setenv("WATCHDOG_USEC", "20000", 1);
  TestMachine machine([](Time, const Event& e, Outbox& out) {
    if (e.kind == EventKind::stop) out.exit(0);
  });
  LoopOptions options;
  options.log_path = dir / "log";
  Loop loop(machine, options);
  std::thread running([&] { loop.run(); });
  for (int i = 0; i < 3; i++) {  // the machine has no event meanwhile
    pollfd p{systemd.get(), POLLIN, 0};
    REQUIRE(::poll(&p, 1, 30000) == 1);
    char text[32] = {};
    REQUIRE(::recv(systemd.get(), text, sizeof text - 1, 0) > 0);
    CHECK(std::string(text) == "WATCHDOG=1");
  }
  loop.post([&] {
    Event e;
    e.kind = EventKind::stop;
    loop.step(e);
  });
  running.join();
  ::unsetenv("NOTIFY_SOCKET");
  ::unsetenv("WATCHDOG_USEC");
}
