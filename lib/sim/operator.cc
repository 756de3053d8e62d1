#include "sim/operator.h"

#include "base/text.h"

namespace ndb::sim {
namespace {
constexpr Time kPoll = 20 * kMillisecond;  // how soon a new order is seen
constexpr Time kPatience = 12 * kSecond;   // the server itself answers after ten
constexpr Time kRetry = 100 * kMillisecond;
}  // namespace

void Operator::step(Time now, const env::Event& e, env::Outbox& out) {
  switch (e.kind) {
    case env::EventKind::link_up:
      link_ = e.link;
      state_ = State::ready;
      in_.clear();
      break;
    case env::EventKind::link_down:
      if (e.link != link_) break;
      link_ = 0;
      state_ = State::idle;
      next_ = now + kRetry;
      break;
    case env::EventKind::no_link:
      if (e.tag != tag_) break;
      state_ = State::idle;
      next_ = now + kRetry;
      break;
    case env::EventKind::text:
      if (e.link == link_) in_ += e.data;
      break;
    default:
      break;
  }
  if (state_ == State::waiting) {
    text::Answer r;
    if (text::read_answer(&in_, &r) == text::GotAnswer::whole) {
      state_ = State::ready;
      const Error error = r.failure().error;
      // The outcome is unknown, or the server is not ready: asked again.
      if (error == Error::timed_out || error == Error::not_leader || error == Error::not_ready) {
        if (error == Error::not_ready)
          orders_.front().request.clear();  // refused: the same request would be refused again
        again(now, out);
      } else {
        Order o = std::move(orders_.front());
        orders_.pop_front();
        if (o.done) o.done(r);
      }
    } else if (now >= deadline_) {
      again(now, out);
    }
  }
  if (!orders_.empty() && state_ == State::ready) send(now, out);
  if (!orders_.empty() && state_ == State::idle && now >= next_) {
    state_ = State::connecting;
    out.connect(++tag_, hosts_[prng_.below(hosts_.size())], port_, true);
  }
  out.wake_at(now + kPoll);
}

void Operator::again(Time now, env::Outbox& out) {
  if (link_ != 0) out.close(link_);
  link_ = 0;
  state_ = State::idle;
  next_ = now + kRetry;
}

void Operator::send(Time now, env::Outbox& out) {
  Order& o = orders_.front();
  if (o.changes && o.request.empty()) {
    o.request = hex(prng_.next());
    o.request += hex(prng_.next());
  }
  text::Keys keys = o.keys;
  if (o.changes) keys.emplace_back("request", o.request);
  out.link(link_).raw(text::write_request(o.command, keys, o.bulk));
  in_.clear();
  state_ = State::waiting;
  deadline_ = now + kPatience;
}

}  // namespace ndb::sim
