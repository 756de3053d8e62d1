// A loop whose links pass through a channel with a handshake, with input and output of its own: what encryption needs.
#include "unit/os/os_world.h"

#include "os/channel.h"

using namespace ndb;
using namespace ndb::os;

namespace {

constexpr std::size_t kTakes = 5000;  // bytes that the channel takes, or gives, at once

// Exchanges a greeting, then flips all bits. It takes more than the socket does, and holds back what it has received.
struct Flipping : Channel {
  using Channel::Channel;
  std::string greeting = "hello";
  std::string in, out;
  bool greeted = false;

  static void flip(char* p, std::size_t n) {
    for (std::size_t i = 0; i < n; ++i) p[i] = static_cast<char>(~p[i]);
  }
  Io flush() {
    if (out.empty()) return Io::done;
    const iovec v{out.data(), std::min<std::size_t>(out.size(), 3000)};  // a socket that takes little
    const Moved m = socket.send({&v, 1});
    out.erase(0, m.bytes);
    return m.io;
  }
  Io handshake() override {
    if (!std::exchange(greeted, true)) out = greeting;
    if (flush() == Io::broken) return Io::broken;
    char part[2];  // byte by byte, or nearly
    const Moved m = socket.receive(part, std::min(sizeof part, greeting.size() - in.size()));
    in.append(part, m.bytes);
    if (m.io == Io::ended || m.io == Io::broken || in != greeting.substr(0, in.size())) return Io::broken;
    if (in.size() < greeting.size() || !out.empty()) return Io::blocked;
    in.clear();
    return Io::done;
  }
  Moved receive(char* to, std::size_t most) override {
    if (in.empty()) {
      in.resize(1 << 16);
      const Moved m = socket.receive(in.data(), in.size());
      in.resize(m.bytes);
      if (m.io != Io::done) return m;
      flip(in.data(), in.size());
    }
    const std::size_t n = std::min({in.size(), most, kTakes});
    in.copy(to, n);
    in.erase(0, n);
    if (!in.empty()) socket.call_again();
    return {Io::done, n};
  }
  Moved send(std::span<const iovec> bytes) override {
    std::size_t taken = 0;
    for (const iovec& v : bytes) {
      const std::size_t n = std::min(v.iov_len, kTakes - std::min(kTakes, out.size()));
      out.append(static_cast<const char*>(v.iov_base), n);
      flip(out.data() + out.size() - n, n);
      taken += n;
      if (n < v.iov_len) break;
    }
    return {flush() == Io::broken ? Io::broken : Io::done, taken};
  }
  void end_output() override { socket.end_output(); }
  bool holds_output() const override { return !out.empty(); }
};

LoopOptions flipping(const std::string& greeting = "hello") {
  LoopOptions o;
  o.log_path = "/dev/null";
  o.make_channel = [greeting](TcpSocket s, bool) {
    auto c = std::make_unique<Flipping>(std::move(s));
    c->greeting = greeting;
    return c;
  };
  return o;
}

}  // namespace

TEST_CASE("a link exists when its channel's handshake is done; then all bytes pass through the channel", "[os]") {
  const std::string request = message(std::string(30000, 'q')), reply = message(std::string(300000, 'r'));
  TestMachine server([&](Time, const Event& e, Outbox& out) {
    if (e.kind != EventKind::frame) return;
    out.link(e.link).raw(reply);
    out.close(e.link);  // the reply still arrives
  });
  Loop server_loop(server, flipping());
  auto port = server_loop.listen("127.0.0.1", 0, false);
  REQUIRE(port.ok());
  TestMachine client([&](Time, const Event& e, Outbox& out) {
    if (e.kind == EventKind::start) out.connect(7, "127.0.0.1", *port);
    if (e.kind == EventKind::link_up) out.link(e.link).raw(request);
  });
  Loop client_loop(client, flipping());
  REQUIRE(turn({&server_loop, &client_loop}, [&] { return client.count("down 1") == 1; }));
  CHECK((server.payloads == std::vector<std::string>{request}));
  CHECK((client.payloads == std::vector<std::string>{reply}));
  CHECK(client.seen == std::vector<std::string>{"start", "up 1", "down 1"});
  CHECK(server.seen == std::vector<std::string>{"start", "up 1", "down 1"});
}

TEST_CASE("a link whose handshake fails is none", "[os]") {
  TestMachine server;
  Loop server_loop(server, flipping("hello"));
  auto port = server_loop.listen("127.0.0.1", 0, false);
  REQUIRE(port.ok());
  TestMachine client([&](Time, const Event& e, Outbox& out) {
    if (e.kind == EventKind::start) out.connect(7, "127.0.0.1", *port);
  });
  Loop client_loop(client, flipping("heels"));
  REQUIRE(turn({&server_loop, &client_loop}, [&] { return client.count("no_link 7") == 1; }));
  CHECK(server.seen == std::vector<std::string>{"start"});
}
