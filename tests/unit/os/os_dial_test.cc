// Connecting, timers, posts, signals and the log of an os::Loop.
#include "unit/os/os_world.h"

#include <algorithm>
#include <atomic>
#include <csignal>
#include <thread>

#include "os/files.h"
#include "os/resolver.h"
#include "os/io_thread.h"

using namespace ndb;
using namespace ndb::os;

namespace {

// A port on which nobody listens: one that the system has just given, and taken back. Linux gives odd ports to bind()
// and even ones to connect(), so only an even one can be met by a connection's own source port.
std::uint16_t free_port(bool even = false) {
  TestMachine m;
  for (int i = 0; i < 100; ++i) {
    Loop loop(m);
    auto port = loop.listen("127.0.0.1", 0, false);
    REQUIRE(port.ok());
    if (!even || *port % 2 == 0) return *port;
    if (loop.listen("127.0.0.1", static_cast<std::uint16_t>(*port + 1), false).ok()) {
      return static_cast<std::uint16_t>(*port + 1);
    }
  }
  FAIL("no free port");
  return 0;
}

}  // namespace

TEST_CASE("a port where nobody listens refuses, at once", "[os]") {
  std::uint16_t port = free_port();
  TestMachine m([&](Time, const Event& e, Outbox& out) {
    if (e.kind == EventKind::start) out.connect(9, "127.0.0.1", port);
  });
  Loop loop(m);
  Time start = Loop::now();
  REQUIRE(turn({&loop}, [&] { return m.seen.size() > 1; }));
  CHECK(m.seen[1] == "no_link 9 refused");
  CHECK(Loop::now() - start < kSecond);
}

TEST_CASE("a connection never reaches its own end", "[os]") {
  // With a source port equal to the target's, Linux connects a socket to itself. The loop calls that a refusal; here
  // it is provoked by trying often from the range that the system chooses from.
  std::uint16_t port = free_port(true);
  int refused = 0;
  TestMachine m([&](Time, const Event& e, Outbox& out) {
    if (e.kind == EventKind::no_link && e.refused) ++refused;
    if (e.kind == EventKind::start || (e.kind == EventKind::no_link && refused < 30000)) {
      out.connect(9, "127.0.0.1", port);
    }
  });
  Loop loop(m);
  turn({&loop}, [&] { return refused >= 30000 || m.count("up 1") > 0; });
  CHECK(m.count("up 1") == 0);
}

TEST_CASE("a name is looked up without blocking; an unknown one gives no_link, not refused", "[os]") {
  TestMachine server;
  Loop server_loop(server);
  auto port = server_loop.listen("127.0.0.1", 0, false);
  REQUIRE(port.ok());
  TestMachine m([&](Time, const Event& e, Outbox& out) {
    if (e.kind != EventKind::start) return;
    out.connect(1, "localhost", *port);
    out.connect(2, "no-such-host.invalid", *port);
  });
  LoopOptions quiet;
  quiet.log_path = "/dev/null";
  Loop loop(m, quiet);
  Time start = Loop::now();
  loop.run_once(0);
  CHECK(Loop::now() - start < kSecond);
  REQUIRE(turn({&loop}, [&] { return m.seen.size() == 3; }));
  CHECK(m.count("up 1") == 1);
  CHECK(m.count("no_link 2") == 1);
  CHECK(Loop::now() - start < 4 * kSecond);
}

TEST_CASE("a connection that nobody answers is given up in time", "[os]") {
  // A listener whose queue is full drops further callers silently.
  int listener = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in a{};
  a.sin_family = AF_INET;
  a.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  REQUIRE(::bind(listener, reinterpret_cast<sockaddr*>(&a), sizeof a) == 0);
  REQUIRE(::listen(listener, 0) == 0);
  socklen_t n = sizeof a;
  REQUIRE(::getsockname(listener, reinterpret_cast<sockaddr*>(&a), &n) == 0);
  TestMachine m([&](Time, const Event& e, Outbox& out) {
    if (e.kind != EventKind::start) return;
    for (std::uint64_t tag = 1; tag <= 5; ++tag) out.connect(tag, "127.0.0.1", ntohs(a.sin_port));
  });
  Loop loop(m);
  Time start = Loop::now();
  REQUIRE(turn({&loop}, [&] { return m.seen.size() == 6; }));
  Time took = Loop::now() - start;
  CHECK(m.count("no_link 5") == 1);
  CHECK(took > kSecond);
  CHECK(took < 5 * kSecond);
  ::close(listener);
}

TEST_CASE("a taken port is a sentence", "[os]") {
  TestMachine m;
  Loop first(m);
  auto port = first.listen("127.0.0.1", 0, true);
  REQUIRE(port.ok());
  Loop second(m);
  auto again = second.listen("127.0.0.1", *port, true);
  REQUIRE_FALSE(again.ok());
  CHECK(again.error() == Error::in_use);
  CHECK(again.failure().text == "cannot listen on '127.0.0.1:" + std::to_string(*port) + "': Address already in use");
  auto nowhere = second.listen("no-such-host.invalid", 0, true);
  REQUIRE_FALSE(nowhere.ok());
  CHECK(nowhere.failure().text.find("cannot find host 'no-such-host.invalid'") == 0);
}

TEST_CASE("a port that is taken on one of the addresses is not shared", "[os]") {
  for (const char* address : {"127.0.0.1", "::1"}) {
    TestMachine m;
    Loop first(m), second(m);
    const auto port = first.listen(address, 0, true);
    if (port) CHECK(second.listen("", *port, true).error() == Error::in_use);  // there may be no IPv6
  }
}

TEST_CASE("listening without a host takes callers of both families", "[os]") {
  TestMachine m;
  Loop loop(m);
  auto port = loop.listen("", 0, false);
  REQUIRE(port.ok());
  Socket s(*port);
  REQUIRE(s.connected);
  REQUIRE(turn({&loop}, [&] { return m.count("up 1") == 1; }));
}

TEST_CASE("the timer comes when it was asked for, never early; the last wish holds", "[os]") {
  Time asked = 0;
  std::vector<Time> late;
  TestMachine m([&](Time now, const Event& e, Outbox& out) {
    if (e.kind == EventKind::timer) late.push_back(now - asked);
    if (late.size() < 20 && (e.kind == EventKind::timer || e.kind == EventKind::start)) {
      asked = now + 2 * kMillisecond;
      out.wake_at(now + kSecond);
      out.wake_at(asked);
    }
  });
  Loop loop(m);
  REQUIRE(turn({&loop}, [&] { return late.size() == 10; }));
  REQUIRE(turn({&loop, &loop}, [&] { return late.size() == 20; }));  // never waits
  for (Time t : late) CHECK(t >= 0);
  std::sort(late.begin(), late.end());
  // How late depends on who else wants the processor; not each time, and never as late as the first wish.
  CHECK(late.front() < 2 * kMillisecond);
  CHECK(late.back() < kSecond / 2);

  Event silent;  // a step without a wish cancels the timer
  silent.kind = EventKind::stored;
  loop.outbox().wake_at(Loop::now() + kMillisecond);
  loop.step(silent);
  for (int i = 0; i < 5; ++i) loop.run_once(kMillisecond);
  CHECK(late.size() == 20);
}

TEST_CASE("an idle loop waits as long as it was told", "[os]") {
  TestMachine m;
  Loop loop(m);
  loop.run_once(0);
  Time start = Loop::now();
  CHECK(loop.run_once(30 * kMillisecond));
  CHECK(Loop::now() - start >= 30 * kMillisecond);
  CHECK(loop.counts().rounds == 2);
}

TEST_CASE("posts and stored events come from other threads, in order", "[os]") {
  std::vector<int> order;
  TestMachine m([&](Time, const Event& e, Outbox&) {
    if (e.kind == EventKind::stored) order.push_back(static_cast<int>(e.tag));
  });
  Loop loop(m);
  LoopThread running(loop);
  constexpr int kCount = 20000;
  std::thread other([&] {
    for (int i = 0; i < kCount; ++i) {
      if (i % 2 == 0) {
        loop.deliver_stored(static_cast<std::uint64_t>(i), 3);
      } else {
        loop.post([&order, i] { order.push_back(i); });
      }
    }
  });
  other.join();
  running.stop();
  REQUIRE(order.size() == kCount);
  for (int i = 0; i < kCount; ++i) REQUIRE(order[static_cast<std::size_t>(i)] == i);
  CHECK(m.seen[1] == "stored 0 3");
}

TEST_CASE("a posted function may step the machine; its effects are carried out", "[os]") {
  std::atomic<bool> arrived{false};
  TestMachine server([&](Time, const Event& e, Outbox&) {
    if (e.kind == EventKind::frame) arrived = true;
  });
  Loop server_loop(server);
  auto port = server_loop.listen("127.0.0.1", 0, false);
  REQUIRE(port.ok());
  LoopThread serving(server_loop);
  TestMachine client;
  Loop loop(client);
  LoopThread running(loop);
  loop.post([&] { loop.outbox().connect(5, "127.0.0.1", *port); });
  Time end = Loop::now() + 5 * kSecond;
  std::atomic<bool> up{false};
  while (!up && Loop::now() < end) {
    loop.post([&] {
      if (client.count("up 1") == 0 || up) return;
      up = true;
      put_message(loop.outbox().link(1), "from a post");
    });
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  REQUIRE(up);
  running.stop();
  for (int i = 0; i < 1000 && !arrived; ++i) {
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  serving.stop();
  REQUIRE(server.payloads.size() == 1);
  CHECK(server.payloads[0] == message("from a post"));
}

TEST_CASE("a worker thread runs jobs in order and refuses when it is full", "[os]") {
  std::vector<std::uint64_t> done;
  TestMachine m([&](Time, const Event& e, Outbox&) {
    if (e.kind == EventKind::stored) done.push_back(e.tag * 10 + static_cast<std::uint64_t>(e.status));
  });
  Loop loop(m);
  std::atomic<bool> go{false};
  int posted = 0;
  {
    IoThread worker(loop, "test worker", 3);
    REQUIRE(worker.submit(1, [&] {
      while (!go) std::this_thread::yield();
      return 1;
    }));
    REQUIRE(worker.submit(2, [] { return 2; }));
    REQUIRE(worker.submit([] {}, [&] { ++posted; }));
    CHECK_FALSE(worker.submit(4, [] { return 0; }));
    CHECK(worker.queued() == 3);
    go = true;
    worker.drain();
    CHECK(worker.queued() == 0);
    REQUIRE(worker.submit(5, [] { return 5; }));
  }
  REQUIRE(turn({&loop}, [&] { return done.size() == 3; }));
  CHECK(done == std::vector<std::uint64_t>{11, 22, 55});
  CHECK(posted == 1);
}

TEST_CASE("a signal that no step has seen is told when the signals are given back", "[os]") {
  TestMachine m([](Time, const Event& e, Outbox& out) {
    if (e.kind == EventKind::start) out.exit(2);
  });
  Loop loop(m);
  loop.stop_on_signals();
  REQUIRE(loop.run() == 2);
  SECTION("one came") {
    ::raise(SIGTERM);
    REQUIRE(loop.give_back_signals());
  }
  SECTION("none came") { REQUIRE_FALSE(loop.give_back_signals()); }
  struct sigaction now {};
  ::sigaction(SIGTERM, nullptr, &now);
  REQUIRE(now.sa_handler == SIG_DFL);
}

TEST_CASE("signals become stop events; exit ends the loop with its status", "[os]") {
  TestMachine m([](Time, const Event& e, Outbox& out) {
    if (e.kind == EventKind::stop) out.exit(3);
  });
  {
    Loop loop(m);
    loop.stop_on_signals();
    loop.run_once(0);
    ::raise(SIGTERM);
    CHECK(loop.run() == 3);
    CHECK(m.count("stop") == 1);
    CHECK_FALSE(loop.run_once(0));
  }
  Loop next(m);  // another loop may take the signals over
  next.stop_on_signals();
  ::raise(SIGINT);
  CHECK(next.run() == 3);
}

TEST_CASE("what the last step wrote reaches the peer before the process ends", "[os]") {
  std::string last(4 << 20, 'z');
  TestMachine m([&](Time, const Event& e, Outbox& out) {
    if (e.kind != EventKind::text) return;
    out.link(e.link).raw(last);
    out.exit(0);
  });
  Loop loop(m);
  auto port = loop.listen("127.0.0.1", 0, true);
  REQUIRE(port.ok());
  LoopThread running(loop);
  Socket s(*port);
  REQUIRE(s.send("shutdown\n\n"));
  CHECK(s.receive_exactly(last.size()) == last);
  running.thread.join();
}

TEST_CASE("a log line has time, severity, name and one line", "[os]") {
  TemporaryDirectory dir;
  LoopOptions o;
  o.log_path = dir / "cluster.log";
  o.log_name = "ndb-node 3";
  o.log_from = env::Severity::warning;  // a busy machine adds a line about a long step
  TestMachine m([](Time, const Event& e, Outbox& out) {
    if (e.kind != EventKind::start) return;
    out.log(env::Severity::warning, "two\nlines");
    out.log(env::Severity::debug, "too quiet to hear");
  });
  Loop loop(m, o);
  loop.run_once(0);
  loop.log(env::Severity::alert, "loud");
  auto text = read_file(o.log_path);
  REQUIRE(text.ok());
  CHECK(text->substr(26).find(" WARNING -- ndb-node 3: two lines\n") == 0);
  CHECK(text->find(" ALERT -- ndb-node 3: loud\n") != std::string::npos);
  CHECK(std::count(text->begin(), text->end(), '\n') == 2);
  CHECK((*text)[4] == '-');
}

TEST_CASE("a table of host names is asked without waiting, and knows all addresses of this computer", "[os]") {
  std::atomic<int> changes{0};
  HostTable table([&] { ++changes; }, 600 * kSecond);
  const std::string nobody = "no-such-host.invalid";
  CHECK_FALSE(table.addresses("localhost").has_value());
  CHECK_FALSE(table.addresses("192.0.2.1").has_value());
  CHECK_FALSE(table.addresses(nobody).has_value());
  const Time until = Loop::now() + 30 * kSecond;
  while (changes < 3 && Loop::now() < until) std::this_thread::yield();
  REQUIRE(changes == 3);
  const auto here = table.addresses("localhost");
  REQUIRE(here.has_value());
  std::vector<std::string> own;
  for (const SocketAddress& a : own_addresses()) own.push_back(host_text(a));
  REQUIRE_FALSE(own.empty());
  for (const std::string& a : own) CHECK(std::find(here->begin(), here->end(), a) != here->end());
  CHECK(table.addresses("192.0.2.1") == std::vector<std::string>{"192.0.2.1"});
  CHECK(table.addresses(nobody) == std::vector<std::string>{});
  CHECK(changes == 3);
}

TEST_CASE("an answer of the table of host names grows old", "[os]") {
  std::atomic<int> changes{0};
  HostTable table([&] { ++changes; }, 0);
  CHECK_FALSE(table.addresses("127.0.0.1").has_value());
  const Time until = Loop::now() + 30 * kSecond;
  while (changes < 1 && Loop::now() < until) std::this_thread::yield();
  CHECK_FALSE(table.addresses("127.0.0.1").has_value());  // asked for again
  while (changes < 2 && Loop::now() < until) std::this_thread::yield();
  CHECK(changes == 2);
}
