#include "os/reactor.h"

#include <csignal>

#include "base/check.h"
#include "os/asio_reactor.h"

namespace ndb::os {

namespace {
// Longer sleeps end with the call that waits, at the next full millisecond. For shorter ones a timer is worth its two
// system calls.
constexpr Time kExactBelow = 10 * kMillisecond;
}  // namespace

void Reactor::Impl::sleep(Time most) {
  if (most == kNever) {
    context.run_one();
    return;
  }
  if (most >= kExactBelow) {
    context.run_one_for(std::chrono::nanoseconds(most));
    return;
  }
  const Time at = monotonic_now() + most;
  if (at < timer_at) {  // else it ends the sleep earlier, which is cheaper than to set it anew
    timer_at = at;
    timer.expires_after(std::chrono::nanoseconds(most));
    timer.async_wait([this](const ErrorCode& error) {
      if (!error) timer_at = kNever;
    });
  }
  context.run_one();
}

Reactor::Reactor() : impl_(std::make_unique<Impl>()) {}
Reactor::~Reactor() { give_back_signals(); }

bool Reactor::turn(Time sleep, bool take_input) {
  Impl& r = *impl_;
  r.woken = false;
  r.system.begin_turn();
  if (sleep > 0 && (!take_input || r.with_input.empty())) r.sleep(sleep);
  r.system.drain();
  r.context.poll();
  if (take_input) {
    r.serving.swap(r.with_input);
    for (auto& s : r.serving) {
      s->listed = false;
      if (s->closed) continue;
      s->callback(Ready::input);
      if (!s->closed && s->has_input) s->found_input();
    }
    r.serving.clear();
  }
  for (std::size_t i = 0; i < r.watched.size(); i++) {  // a callback may add one
    if (std::exchange(r.watched[i].has_input, false)) r.watched[i].callback();
  }
  if (r.woken) r.rung.store(false);
  return r.woken;
}

void Reactor::wake() {
  if (impl_->rung.exchange(true)) return;  // already posted, and turn() has not returned since
  asio::post(impl_->context, [r = impl_.get()] { r->woken = true; });
}

void Reactor::watch(int fd, std::function<void()> callback) {
  using asio::detail::epoll_reactor;
  Impl::Watched* watched = &impl_->watched.emplace_back(Impl::Watched{std::move(callback)});
  epoll_reactor::per_descriptor_data registration = nullptr;  // Asio frees it with the reactor
  auto* operation = new InputWatch([watched] { watched->has_input = true; });
  NDB_CHECK(impl_->system.register_internal_descriptor(epoll_reactor::read_op, fd, registration, operation) == 0);
}

void Reactor::Impl::wait_for_signal() {
  signals->async_wait([this](const ErrorCode& error, int) {
    if (error) return;
    if (!stop()) signal_unused = true;
    wait_for_signal();
  });
}

void Reactor::take_signals(std::function<bool()> stop) {
  impl_->stop = std::move(stop);
  impl_->signal_unused = false;
  impl_->signals.emplace(impl_->context, SIGTERM, SIGINT);
  for (int s : {SIGTERM, SIGINT}) {  // system calls of other threads are not to fail with EINTR
    struct sigaction action {};
    ::sigaction(s, nullptr, &action);
    action.sa_flags |= SA_RESTART;
    ::sigaction(s, &action, nullptr);
  }
  impl_->wait_for_signal();
}

bool Reactor::give_back_signals() {
  if (!impl_->signals) return false;
  sigset_t both, before;
  ::sigemptyset(&both);
  ::sigaddset(&both, SIGTERM);
  ::sigaddset(&both, SIGINT);
  ::pthread_sigmask(SIG_BLOCK, &both, &before);
  ::signal(SIGTERM, SIG_DFL);
  ::signal(SIGINT, SIG_DFL);
  impl_->system.begin_turn();
  impl_->system.drain();
  impl_->context.poll();  // what came before is still in Asio's pipe
  impl_->signals.reset();
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return impl_->signal_unused;
}

}  // namespace ndb::os
