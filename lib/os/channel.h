// What a link's bytes pass through on their way to and from its socket. A PlainChannel passes them on as they are. One
// that encrypts them keeps its state here: the loop neither sees the socket's bytes nor knows how many there are.
//
// The loop calls handshake() when the socket is connected, and again when the socket is ready, until it is done: only
// then has the machine a link. After that: receive() when there is input, send() for what a round wrote, and
// end_output() before the link closes. No call waits; `blocked` means that the socket has to become ready first.
//
// A channel that holds input which it has not given yet says so with socket.call_again(): receive() is called in the
// next round, although the socket may have none.
//
// Requires: one thread at a time. A channel may move to another thread with its link: TcpSocket::leave(), enter().
#pragma once
#include <functional>
#include <memory>
#include <span>
#include <utility>

#include "os/credentials.h"
#include "os/reactor.h"

namespace ndb::os {

class Channel {
 public:
  explicit Channel(TcpSocket s) : socket(std::move(s)) {}
  virtual ~Channel() = default;

  virtual Io handshake() = 0;  // done, blocked or broken
  virtual Moved receive(char* to, std::size_t most) = 0;
  // Takes the first bytes, or all. What it has taken it need not have sent: see holds_output(). An empty span sends
  // more of that.
  virtual Moved send(std::span<const iovec> bytes) = 0;
  // The peer sees the end of our bytes after the last one. Called when nothing is held.
  virtual void end_output() = 0;

  // The socket must take more before the peer has all: the loop calls send() when it can.
  virtual bool holds_output() const { return false; }
  virtual bool revoked(const Credentials::Loaded&) const { return false; }

  TcpSocket socket;
  std::shared_ptr<const env::Identity> identity;  // of the peer, after the handshake
  std::string trouble;                            // why it is broken, if that is more than a lost connection
};

// Makes the channel of a new socket; `accepted`: the peer has called.
using MakeChannel = std::function<std::unique_ptr<Channel>(TcpSocket socket, bool accepted)>;

class PlainChannel final : public Channel {
 public:
  using Channel::Channel;
  Io handshake() override { return Io::done; }
  Moved receive(char* to, std::size_t most) override { return socket.receive(to, most); }
  Moved send(std::span<const iovec> bytes) override { return bytes.empty() ? Moved{} : socket.send(bytes); }
  void end_output() override { socket.end_output(); }
};

}  // namespace ndb::os
