// The owner of the other end of a connection over loopback, by both ways to find it.
#include "os/socket_owner.h"

#include <sys/socket.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <string>
#include <utility>

#include "os/files.h"

namespace ndb::os {
namespace {

SocketAddress bound_address(const Fd& socket) {
  SocketAddress address;
  address.length = sizeof address.storage;
  REQUIRE(::getsockname(socket.get(), address.get(), &address.length) == 0);
  return address;
}

// Nothing: this computer lacks the family.
Fd listener_at(const std::string& host, std::uint16_t port) {
  SocketAddress address;
  REQUIRE(parse_address(host, port, &address));
  Fd listener(::socket(address.family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (::bind(listener.get(), address.get(), address.length) != 0) return {};
  REQUIRE(::listen(listener.get(), 1) == 0);
  return listener;
}

// The addresses are those that the server sees.
struct LoopbackPair {
  Fd caller, accepted;
  SocketAddress caller_address, server_address;

  // False: this computer lacks IPv6.
  bool connect(const std::string& listening, const std::string& dialled) {
    const Fd listener = listener_at(listening, 0);
    if (!listener) return false;
    SocketAddress to;
    REQUIRE(parse_address(dialled, port_of(bound_address(listener)), &to));
    caller = Fd(::socket(to.family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
    if (!caller) return false;
    REQUIRE(::connect(caller.get(), to.get(), to.length) == 0);
    caller_address.length = sizeof caller_address.storage;
    accepted = Fd(::accept4(listener.get(), caller_address.get(), &caller_address.length, SOCK_CLOEXEC));
    server_address = bound_address(accepted);
    return true;
  }

  // A system without sock_diag finds nothing that way.
  void check_held(bool is_held) const {
    const SocketOwner searched = search_socket_owner(caller_address, server_address).value_or(SocketOwner{});
    for (const SocketOwner& owner : {searched, find_socket_owner(caller_address, server_address).value_or(searched)}) {
      CHECK(owner.is_held == is_held);
      if (is_held) CHECK(owner.user == ::geteuid());
    }
  }
};

TEST_CASE("a caller has an owner until it closes its socket, in both families and across them", "[os]") {
  const std::string mapped = "::ffff:127.0.0.1";
  using Hosts = std::pair<std::string, std::string>;
  for (const auto& [listening, dialled] :
       {Hosts{"127.0.0.1", "127.0.0.1"}, Hosts{"127.0.1.1", "127.0.1.1"}, Hosts{"::1", "::1"},
        Hosts{"127.0.0.1", mapped}, Hosts{mapped, "127.0.0.1"}}) {
    CAPTURE(listening, dialled);
    LoopbackPair pair;
    if (!pair.connect(listening, dialled)) {
      CHECK((listening + dialled).find(':') != std::string::npos);
      continue;
    }
    pair.check_held(true);
    ::shutdown(pair.caller.get(), SHUT_WR);
    pair.check_held(true);
    pair.caller.reset();
    pair.check_held(false);
  }
}

TEST_CASE("a listener on the port of a caller that is gone does not stand for it", "[os]") {
  LoopbackPair pair;
  REQUIRE(pair.connect("127.0.0.1", "127.0.0.1"));
  const linger at_once{.l_onoff = 1, .l_linger = 0};
  REQUIRE(::setsockopt(pair.caller.get(), SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once) == 0);
  pair.caller.reset();
  const Fd successor = listener_at("127.0.0.1", port_of(pair.caller_address));
  pair.check_held(false);
}

}  // namespace
}  // namespace ndb::os
