// The inside of os::Reactor, for reactor.cc and socket.cc, and the two places where it reaches below Asio's public
// interface. A round of the loop takes some 100 µs and serves two or three links; what Asio does by itself costs one
// system call for each of these links and one more (decision 0002).
//
//  * InputWatch. async_wait() renews a socket's registration with epoll for every wait, although Asio registers sockets
//    for good and edge-triggered. An operation that never completes is told of every edge and needs no renewal. Asio
//    waits for its own pipe of signals in this way.
//  * AskOnce. After the last handler, poll() asks the system for more until there is nothing. Once a turn is enough.
//
// Both use boost::asio::detail as versions 1.81 and 1.83 have it. tests/unit/os/os_reactor_test.cc counts the calls,
// so that another version of Boost cannot change them unnoticed.
#pragma once
#include <atomic>
#include <chrono>
#include <cstring>
#include <deque>
#include <optional>
#include <vector>

#include "os/asio.h"
#include "os/reactor.h"

namespace ndb::os {

namespace asio = boost::asio;
using ErrorCode = boost::system::error_code;
using AsioExecutor = asio::io_context::executor_type;  // any_io_executor costs memory and indirect calls

class AskOnce final : public asio::detail::epoll_reactor {
 public:
  using epoll_reactor::epoll_reactor;
  // To be called before anything needs a reactor, or there is one already.
  static AskOnce& install(asio::io_context& context) {
    auto* own = new AskOnce(context);
    asio::add_service<asio::detail::epoll_reactor>(context, own);
    return *own;
  }
  void begin_turn() { asked_ = draining_ = false; }
  void drain() { draining_ = true; }  // from now on it asks only if it has not asked in this turn
  void run(long wait_us, asio::detail::op_queue<asio::detail::operation>& ready) override {
    if (draining_ && asked_) return;
    asked_ = true;
    epoll_reactor::run(wait_us, ready);
  }

 private:
  bool asked_ = false, draining_ = false;
};

// The operation that waits for input as long as its descriptor is open.
template <class Found>
class InputWatch final : public asio::detail::reactor_op {
 public:
  explicit InputWatch(Found found) : reactor_op({}, perform, complete), found_(found) {}

 private:
  static status perform(reactor_op* self) {
    static_cast<InputWatch*>(self)->found_();
    return not_done;
  }
  // The descriptor was closed, and its owner may be gone.
  static void complete(void*, asio::detail::operation* self, const ErrorCode&, std::size_t) {
    delete static_cast<InputWatch*>(self);
  }
  Found found_;
};

struct Reactor::Impl {
  using Clock = std::chrono::steady_clock;  // for durations only: it lags monotonic_now() after a suspension

  void sleep(Time most);
  void wait_for_signal();

  // Other threads may post, but not use the sockets.
  asio::io_context context{BOOST_ASIO_CONCURRENCY_HINT_UNSAFE_IO};
  AskOnce& system = AskOnce::install(context);  // belongs to it
  asio::executor_work_guard<AsioExecutor> always_waiting{context.get_executor()};
  asio::basic_waitable_timer<Clock, asio::wait_traits<Clock>, AsioExecutor> timer{context};
  Time timer_at = kNever;  // it ends a sleep then
  std::atomic<bool> rung{false};
  bool woken = false;
  std::vector<std::shared_ptr<TcpSocket::State>> with_input, serving;
  struct Watched {
    std::function<void()> callback;
    bool has_input = false;
  };
  std::deque<Watched> watched;
  std::optional<asio::basic_signal_set<AsioExecutor>> signals;
  std::function<bool()> stop;
  bool signal_unused = false;
};

struct TcpSocket::State : std::enable_shared_from_this<TcpSocket::State> {
  using Socket = asio::basic_stream_socket<asio::ip::tcp, AsioExecutor>;
  struct Watched : Socket {
    using Socket::Socket;
    void start(asio::detail::reactor_op* operation);  // for input
  };

  explicit State(Reactor::Impl& r) : reactor(r), socket(r.context) {}
  void found_input();

  Reactor::Impl& reactor;
  Watched socket;
  std::function<void(Ready)> callback;
  bool has_input = false;      // or may have: receive() finds out
  bool listed = false;         // in reactor.with_input
  bool awaits_output = false;  // the reactor will call
  bool closed = false;         // callbacks that were already on their way are dropped
};

}  // namespace ndb::os
