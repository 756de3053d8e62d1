// What the reactor costs and promises beyond what the loop's tests see: system calls a turn, and the end of input that
// comes with the last bytes.
#include "unit/os/os_world.h"

#include <sys/epoll.h>
#include <sys/syscall.h>

#include "os/reactor.h"

using namespace ndb;
using namespace ndb::os;

namespace {
thread_local int epoll_calls = 0;
}

// Counted on their way to the system.
extern "C" int epoll_wait(int fd, epoll_event* events, int most, int timeout) {
  ++epoll_calls;
  return ::epoll_pwait(fd, events, most, timeout, nullptr);
}
extern "C" int epoll_ctl(int fd, int operation, int of, epoll_event* event) noexcept {
  ++epoll_calls;
  return static_cast<int>(::syscall(SYS_epoll_ctl, fd, operation, of, event));
}

namespace {

// Two connected sockets, the second one of the reactor.
struct Pair {
  Reactor reactor;
  int caller = -1;
  TcpSocket socket;
  std::string got;
  int calls = 0;
  Io last = Io::done;

  Pair() {
    SocketAddress local, peer;
    parse_address("127.0.0.1", 0, &local);
    int error = 0;
    Acceptor acceptor(reactor, local, false, &error);
    REQUIRE(error == 0);
    caller = ::socket(AF_INET, SOCK_STREAM, 0);
    const SocketAddress to = acceptor.address();
    REQUIRE(::connect(caller, to.get(), to.length) == 0);
    socket = acceptor.accept(&peer, &error);
    REQUIRE(error == 0);
    socket.on_ready([this](Ready) {
      char part[4];
      calls++;
      const Moved m = socket.receive(part, sizeof part);
      last = m.io;
      got.append(part, m.bytes);
    });
    reactor.turn(0, true);
    CHECK(last == Io::blocked);
    calls = 0;
  }
  ~Pair() { ::close(caller); }
  void say(const std::string& s) const {
    REQUIRE(::send(caller, s.data(), s.size(), 0) == static_cast<ssize_t>(s.size()));
  }
};

}  // namespace

TEST_CASE("a turn asks the system once, and a socket that waits again does not", "[os]") {
  Pair p;
  epoll_calls = 0;
  for (int i = 1; i <= 100; i++) {
    p.say("abcd");
    p.reactor.turn(kNever, true);
    CHECK(p.calls == i);
  }
  CHECK(epoll_calls == 100);
  CHECK(p.got.size() == 400);
}

TEST_CASE("a socket is called once a turn until its input is received, its end included", "[os]") {
  Pair p;
  p.say("abcdefgh");
  ::shutdown(p.caller, SHUT_WR);  // its end comes with the last bytes
  p.reactor.turn(kSecond, false);
  p.reactor.turn(0, false);
  CHECK(p.calls == 0);  // held
  p.reactor.turn(kNever, true);
  CHECK(p.got == "abcd");
  p.reactor.turn(kNever, true);
  CHECK(p.got == "abcdefgh");
  CHECK(p.last == Io::done);
  p.reactor.turn(kNever, true);
  CHECK(p.last == Io::ended);
  CHECK(p.calls == 3);
  p.reactor.turn(20 * kMillisecond, true);
  CHECK(p.calls == 3);
}

TEST_CASE("a reactor sleeps as long as it was told to", "[os]") {
  Reactor reactor;
  for (const Time sleep : {300 * kMicrosecond, 3 * kMillisecond, 12 * kMillisecond}) {
    const Time start = monotonic_now();
    while (monotonic_now() < start + sleep) reactor.turn(start + sleep - monotonic_now(), true);
    CHECK(monotonic_now() - start < sleep + 500 * kMillisecond);
  }
  reactor.wake();
  CHECK(reactor.turn(kNever, true));
  CHECK_FALSE(reactor.turn(0, true));
}

TEST_CASE("a caller that is never accepted does not keep a process from ending") {
  Reactor reactor;
  reactor.take_signals([] { return true; });
  SocketAddress local, peer;
  parse_address("127.0.0.1", 0, &local);
  int error = 0, calls = 0;
  Acceptor acceptor(reactor, local, false, &error);
  acceptor.on_caller([&] {
    if (++calls == 100) acceptor.accept(&peer, &error);  // ends a test that would spin
  });
  const Fd caller(::socket(AF_INET, SOCK_STREAM, 0));
  const SocketAddress to = acceptor.address();
  REQUIRE(::connect(caller.get(), to.get(), to.length) == 0);
  reactor.give_back_signals();
  CHECK(calls <= 1);
}
