// Sockets of a reactor: connected ones, and those that accept callers.
#include <cerrno>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <array>

#include "os/asio_reactor.h"

namespace ndb::os {
namespace {

using asio::ip::tcp;

constexpr int kBacklog = 1024;

void close_on_exec(int fd) { ::fcntl(fd, F_SETFD, FD_CLOEXEC); }  // Asio does so for its own descriptors only

tcp::endpoint endpoint_of(const SocketAddress& a) {
  tcp::endpoint e;
  std::memcpy(e.data(), a.get(), a.length);
  e.resize(a.length);
  return e;
}

SocketAddress address_of(const tcp::endpoint& e, const ErrorCode& error) {
  SocketAddress a;
  if (error) return a;
  std::memcpy(a.get(), e.data(), e.size());
  a.length = static_cast<socklen_t>(e.size());
  return a;
}

}  // namespace

// --- connected sockets

// Asio performs the operation once, at once, in the hope of input.
void TcpSocket::State::Watched::start(asio::detail::reactor_op* operation) {
  using asio::detail::reactor;
  auto& own = impl_.get_implementation();
  asio::use_service<reactor>(get_executor().context())
      .start_op(reactor::read_op, own.socket_, own.reactor_data_, operation, false, true);
}

void TcpSocket::State::found_input() {
  has_input = true;
  if (!std::exchange(listed, true)) reactor.with_input.push_back(shared_from_this());
}

TcpSocket& TcpSocket::operator=(TcpSocket&& o) noexcept {
  if (this == &o) return *this;
  close();
  state_ = std::move(o.state_);
  between_ = std::move(o.between_);
  return *this;
}

TcpSocket TcpSocket::connect(Reactor& reactor, const SocketAddress& to, std::function<void(int)> done,
                             const std::optional<SocketAddress>& from) {
  TcpSocket s;
  s.state_ = std::make_shared<State>(*reactor.impl_);
  const tcp::endpoint end = endpoint_of(to);
  auto finish = [state = s.state_, f = std::move(done)](const ErrorCode& error) {
    if (!state->closed) f(error.value());
  };
  ErrorCode error;
  s.state_->socket.open(end.protocol(), error);
  if (!error) s.state_->socket.non_blocking(true, error);
  if (!error && from) {
    const int on = 1;  // connect() chooses the port, which need only be free for this destination
    ::setsockopt(s.fd(), IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof on);
    s.state_->socket.bind(endpoint_of(*from), error);
  }
  if (error) {
    asio::post(reactor.impl_->context, [f = std::move(finish), error] { f(error); });
    return s;
  }
  close_on_exec(s.fd());
  s.state_->socket.async_connect(end, std::move(finish));
  return s;
}

void TcpSocket::on_ready(std::function<void(Ready)> callback) {
  const bool first = !state_->callback;
  state_->callback = std::move(callback);
  if (!first) return;
  const int on = 1;
  ::setsockopt(fd(), IPPROTO_TCP, TCP_INQ, &on, sizeof on);
  state_->socket.start(new InputWatch([s = state_.get()] { s->found_input(); }));
}

void TcpSocket::await_output() {
  if (std::exchange(state_->awaits_output, true)) return;
  state_->socket.async_wait(tcp::socket::wait_write, [s = state_](const ErrorCode&) {  // send() finds the errors
    s->awaits_output = false;
    if (!s->closed) s->callback(Ready::output);
  });
}

void TcpSocket::call_again() {
  if (state_) state_->found_input();
}
void TcpSocket::call_later() { state_->has_input = false; }

// The system says how much it still has (TCP_INQ; 1 stands for the end of input). A short answer would not do: the end
// may have come with the last bytes, and has no edge of its own then.
Moved TcpSocket::receive(char* to, std::size_t most) {
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(int))];
  iovec v{to, most};
  msghdr m{};
  m.msg_iov = &v;
  m.msg_iovlen = 1;
  m.msg_control = control;
  m.msg_controllen = sizeof control;
  const ssize_t n = ::recvmsg(fd(), &m, 0);
  if (n < 0 && errno == EINTR) return {Io::blocked, 0};
  if (n <= 0) {
    state_->has_input = false;
    return {n == 0 ? Io::ended : errno == EAGAIN ? Io::blocked : Io::broken, 0};
  }
  int left = 1;  // if the system does not say
  const cmsghdr* c = CMSG_FIRSTHDR(&m);
  if (c != nullptr && c->cmsg_level == IPPROTO_TCP && c->cmsg_type == TCP_CM_INQ) {
    std::memcpy(&left, CMSG_DATA(c), sizeof left);
  }
  state_->has_input = left != 0;
  return {Io::done, static_cast<std::size_t>(n)};
}

Moved TcpSocket::send(std::span<const iovec> bytes) {
  ErrorCode error;
  std::array<asio::const_buffer, 16> buffers;
  const std::size_t count = std::min(bytes.size(), buffers.size());
  for (std::size_t i = 0; i < count; i++) buffers[i] = {bytes[i].iov_base, bytes[i].iov_len};
  const std::size_t n = state_->socket.send(std::span(buffers).first(count), 0, error);
  if (!error) return {Io::done, n};
  const bool later = error == asio::error::would_block || error == asio::error::interrupted;
  return {later ? Io::blocked : Io::broken, 0};
}

void TcpSocket::end_output() {
  ErrorCode ignored;
  state_->socket.shutdown(tcp::socket::shutdown_send, ignored);
}

void TcpSocket::close() {
  between_.reset();
  if (!state_) return;
  ErrorCode ignored;
  state_->closed = true;
  state_->socket.close(ignored);
  state_.reset();
}

void TcpSocket::leave() {
  state_->closed = true;
  between_ = Fd(state_->socket.release());
  state_.reset();
}

void TcpSocket::enter(Reactor& reactor) {
  state_ = std::make_shared<State>(*reactor.impl_);
  state_->socket.assign(tcp::v4(), between_.release());  // the protocol does not matter any more
  state_->socket.non_blocking(true);
}

int TcpSocket::fd() const { return state_->socket.native_handle(); }

SocketAddress TcpSocket::address() const {
  ErrorCode error;
  const auto e = state_->socket.local_endpoint(error);
  return address_of(e, error);
}

SocketAddress TcpSocket::peer() const {
  ErrorCode error;
  const auto e = state_->socket.remote_endpoint(error);
  return address_of(e, error);
}

// --- listening sockets

struct Acceptor::State : std::enable_shared_from_this<Acceptor::State> {
  explicit State(Reactor::Impl& r) : reactor(r), acceptor(r.context) {}
  void wait() {
    acceptor.async_wait(tcp::acceptor::wait_read, [s = shared_from_this()](const ErrorCode&) {
      if (!s->closed) s->callback();
      if (!s->closed) s->wait();
    });
  }
  Reactor::Impl& reactor;
  asio::basic_socket_acceptor<tcp, AsioExecutor> acceptor;
  std::function<void()> callback;
  bool closed = false;
};

Acceptor::Acceptor(Reactor& reactor, const SocketAddress& address, bool both_families, int* error)
    : state_(std::make_shared<State>(*reactor.impl_)) {
  auto& a = state_->acceptor;
  const tcp::endpoint end = endpoint_of(address);
  ErrorCode e;
  a.open(end.protocol(), e);
  if (!e) close_on_exec(a.native_handle());
  if (!e) a.set_option(asio::socket_base::reuse_address(true), e);
  if (!e && end.protocol() == tcp::v6()) a.set_option(asio::ip::v6_only(!both_families), e);
  if (!e) a.bind(end, e);
  if (!e) a.listen(kBacklog, e);
  if (!e) a.non_blocking(true, e);
  if (!e) a.set_option(asio::socket_base::enable_connection_aborted(true), e);  // else accept() waits for the next one
  *error = e.value();
}

Acceptor::~Acceptor() {
  if (!state_) return;
  ErrorCode ignored;
  state_->closed = true;
  state_->acceptor.close(ignored);
}

void Acceptor::on_caller(std::function<void()> callback) {
  state_->callback = std::move(callback);
  state_->wait();
}

TcpSocket Acceptor::accept(SocketAddress* peer, int* error) {
  TcpSocket s;
  s.state_ = std::make_shared<TcpSocket::State>(state_->reactor);
  tcp::endpoint from;
  ErrorCode e;
  state_->acceptor.accept(s.state_->socket, from, e);
  if (!e) close_on_exec(s.fd());
  if (!e) s.state_->socket.non_blocking(true, e);
  *error = e.value();
  *peer = address_of(from, e);
  return s;
}

SocketAddress Acceptor::address() const {
  ErrorCode error;
  const auto e = state_->acceptor.local_endpoint(error);
  return address_of(e, error);
}

}  // namespace ndb::os
