// The messages of clients that arrive after the node's read lease has ended (read_lease.h). They wait in their order,
// so a client sees only a slow network. When the ordinary lease ends too, they are released, to be refused.
//
// A message waits for a read lease that ends after its arrival. The node then has every commit that was acknowledged
// before the message was sent. That lease may be over by the time it is known, so requests are served however slow the
// renewals are.
#pragma once
#include <deque>
#include <functional>
#include <span>
#include <string>

#include "env/machine.h"
#include "wire/frame.h"

namespace ndb::node {

class HeldRequests {
 public:
  using Deliver = std::function<void(const wire::Message& m, env::LinkId link)>;

  void set_leases(Time serve_until, Time read_until) {
    serve_until_ = serve_until;
    read_until_ = read_until;
  }
  [[nodiscard]] Time read_until() const { return read_until_; }

  [[nodiscard]] bool must_hold(Time now) const { return !empty() || is_uncovered(now, now); }
  void hold(Time now, std::span<const wire::Message> messages, env::LinkId link);
  void forget(env::LinkId link);
  // Of those that may go on: as many as fit a step, and as many as are needed to make room.
  void release(Time now, const Deliver& deliver);

  [[nodiscard]] bool empty() const { return bytes_ == 0; }
  [[nodiscard]] bool is_full() const { return bytes_ > kBytesMax; }
  // REQUIRES, both: !empty()
  [[nodiscard]] bool awaits_renewal(Time now) const { return is_uncovered(held_.front().arrival, now); }
  [[nodiscard]] Time wake(Time now) const { return awaits_renewal(now) ? serve_until_ : now; }

  static constexpr std::size_t kBytesMax = std::size_t{128} << 20U;

 private:
  struct Held {
    wire::Message head;
    std::string body;
    env::LinkId link = 0;
    Time arrival = 0;
    [[nodiscard]] std::size_t bytes() const { return sizeof(Held) + body.size(); }
  };

  [[nodiscard]] bool is_uncovered(Time arrival, Time now) const { return arrival >= read_until_ && now < serve_until_; }

  Time serve_until_ = 0;
  Time read_until_ = 0;
  std::deque<Held> held_;
  std::size_t bytes_ = 0;
};

}  // namespace ndb::node
