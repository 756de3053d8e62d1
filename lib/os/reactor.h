// What the thread of a loop waits for: sockets, a time, signals and other threads. Boost.Asio does the work
// (reactor.cc, socket.cc); no other file of the loop knows it.
//
// Readiness, not completion: a callback says that a socket can receive or send, and its owner does so, without waiting,
// into or from buffers that many sockets share. Therefore an idle socket holds no buffer.
//
// Promises: callbacks run inside turn(), and none after the socket was closed, has left its reactor, or is gone; a
// callback may do all of these to its own socket. A socket with input is called back once in every turn until it has
// received all. All descriptors are closed on exec.
//
// Requires: one thread at a time uses a reactor and its sockets; wake() alone may be called from any thread. Sockets
// and acceptors are destroyed before their reactor.
//
// Costs: one system call a turn (epoll_wait), none for a socket (asio_reactor.h says how); two for a sleep of less than
// 10 ms, which a timer ends.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <sys/uio.h>

#include "base/ids.h"
#include "os/files.h"
#include "os/resolver.h"

namespace ndb::os {

class Reactor {
 public:
  Reactor();
  ~Reactor();
  Reactor(const Reactor&) = delete;
  Reactor& operator=(const Reactor&) = delete;

  // Sleeps until something is ready, for at most `sleep` (0: not at all; kNever: as long as it takes), then calls back
  // for what is ready. It may return early with nothing done, never late by more than 0.1 ms, or a tenth of `sleep`.
  // Without take_input, sockets with input wait for a later turn. True: wake() was called.
  bool turn(Time sleep, bool take_input);
  // Ends a turn(), the present or the next one. Thread-safe.
  void wake();
  // Calls back once in each turn() before which the descriptor has got new input, until its owner closes it.
  void watch(int fd, std::function<void()> callback);

  // SIGTERM and SIGINT are passed to `stop`, each time, inside turn(). It returns false when it could not use the
  // signal. One reactor of a process can have this.
  void take_signals(std::function<bool()> stop);
  // From now on they end the process. True: one came that `stop` has not used.
  bool give_back_signals();

  struct Impl;  // asio_reactor.h

 private:
  friend class TcpSocket;
  friend class Acceptor;
  std::unique_ptr<Impl> impl_;
};

enum class Ready : std::uint8_t { input, output };

// The result of an attempt to move bytes: blocked = nothing now, try again when called back; ended = the peer sends no
// more.
enum class Io : std::uint8_t { done, blocked, ended, broken };
struct Moved {
  Io io = Io::done;
  std::size_t bytes = 0;
};

// A connected TCP socket, or one that is being connected.
class TcpSocket {
 public:
  struct State;
  TcpSocket() = default;  // none
  TcpSocket(TcpSocket&&) noexcept = default;
  TcpSocket& operator=(TcpSocket&& o) noexcept;
  ~TcpSocket() { close(); }

  // `done` gets 0 or an errno, inside turn(). Without `from`, the system chooses the source address.
  static TcpSocket connect(Reactor& reactor, const SocketAddress& to, std::function<void(int)> done,
                           const std::optional<SocketAddress>& from = {});

  // From now on calls back whenever there is input (the first time in any case), and for output when that was asked
  // for.
  void on_ready(std::function<void(Ready)> callback);
  void await_output();  // one callback when the socket can send
  void call_again();    // in the next turn, as if there were more input
  void call_later();    // not for the input that is there, until call_again()
  Moved receive(char* to, std::size_t most);
  Moved send(std::span<const iovec> bytes);
  void end_output();  // the peer sees an end of file after what was sent
  void close();

  // To another reactor, which may be another thread's: leave in the one, enter in the other; then on_ready() again.
  void leave();
  void enter(Reactor& reactor);

  int fd() const;  // for options
  SocketAddress address() const;
  SocketAddress peer() const;

 private:
  friend class Acceptor;
  std::shared_ptr<State> state_;  // shared with waits under way
  Fd between_;                    // reactors
};

// A listening socket.
class Acceptor {
 public:
  // On failure *error is an errno. both_families: an IPv6 address that also accepts callers over IPv4.
  Acceptor(Reactor& reactor, const SocketAddress& address, bool both_families, int* error);
  Acceptor(Acceptor&&) noexcept = default;
  ~Acceptor();

  void on_caller(std::function<void()> callback);  // in every turn in which somebody waits to be accepted
  // The next caller. On failure *error is an errno: EAGAIN when there is none.
  TcpSocket accept(SocketAddress* peer, int* error);
  SocketAddress address() const;

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace ndb::os
