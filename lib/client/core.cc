#include "client/core.h"

#include <stdexcept>
#include <utility>

namespace ndb::client::detail {

namespace {
constexpr Time kLongWait = kSecond / 4;

enum Reason : std::uint8_t { kAsleep, kAwake, kDone };
}  // namespace

// A thread that waits for a condition. Whoever changes the machine tests the condition for it.
struct Core::Waiter {
  const Condition condition;
  const Alarms::Number alarm;
  Waiter* next;
  std::atomic<std::uint8_t> reason{kAwake};  // kDone: it is in no list any more, and may be gone at once
};

void Core::SharedMachine::step(Time now, const env::Event& event, env::Outbox& out) {
  const Lock lock = core_.pumping_ ? Lock(core_.mutex_) : Lock();  // otherwise the caller has it
  core_.will_flush_ = false;
  if (event.kind == env::EventKind::link_up) open_.insert(event.link);
  if (event.kind == env::EventKind::link_down) open_.erase(event.link);
  try {
    if (core_.trouble_.empty()) return ClientMachine::step(now, event, out);
  } catch (const std::exception& e) {
    core_.break_down(e);
  }
  for (const env::LinkId link : std::exchange(open_, {})) out.close(link);
}

void Core::SharedMachine::step_if_idle() {
  const Lock lock(core_.idle_mutex_);
  if (!core_.closing_) core_.catch_up();
}

Core::~Core() {
  const Lock lock(idle_mutex_);
  closing_ = true;
}

// ---- exceptions

void Core::break_down(const std::exception& e) {
  if (trouble_.empty()) trouble_ = std::string("the connection to the cluster is broken: ") + e.what();
}

// Runs it with or without the lock, as it is.
template <class F>
void Core::use_host(Lock& lock, F f) {
  try {
    f();
  } catch (const std::exception& e) {
    const Lock meanwhile = lock.owns_lock() ? Lock() : Lock(mutex_);
    break_down(e);
  }
}

void Core::give_up(Lock& lock) {
  const std::string trouble = trouble_;
  for (Waiter* w = waiters_; w != nullptr; w = w->next) call(*w, kAwake);
  alarms_.ring(std::exchange(called_, {}));
  pumping_ ? wake_driver(lock) : use_host(lock, [&] { host_->kick(); });  // a step closes the links
  throw std::runtime_error(trouble);
}

// ---- sending

void Core::send(Lock& lock) {
  if (pumping_) return wake_driver(lock);
  use_host(lock, [&] { host_->kick(); });
  collect();
  leave(lock);
}

// Makes the driver send. It releases the lock, unless there is nothing to do.
void Core::wake_driver(Lock& lock) {
  if (std::exchange(will_flush_, true)) return;
  lock.unlock();
  use_host(lock, [&] { host_->post([] {}); });
}

// ---- waiting

// Returns without the lock.
bool Core::await(Lock& lock, Condition condition, Time deadline, bool may_stop) {
  Waiter me{condition, ++last_alarm_, waiters_};
  waiters_ = &me;
  for (Time began = kNever; me.reason != kDone;) {
    const Time now = host_->now();
    began = std::min(began, now);
    const bool is_long = now - began >= kLongWait;
    if (deadline != kNever || is_long) host_->still_waits(deadline == kNever ? now - began : 0);
    if (now >= deadline || !trouble_.empty() || (is_long && may_stop && interrupted != nullptr && interrupted())) {
      remove(me);
      break;
    }
    if (!pumping_) {
      if (now >= next_look_) call_the_patient(now);
      pump(lock, std::min(deadline - now, kLongWait));
      continue;
    }
    me.reason = kAsleep;
    if (machine_.wants_flush()) wake_driver(lock);
    if (lock.owns_lock()) lock.unlock();
    alarms_.sleep(me.alarm, me.reason, deadline == kNever ? kNever : std::min(deadline - now, kLongWait));
    if (me.reason == kDone) return true;
    lock.lock();
    if (me.reason != kDone) me.reason = kAwake;
  }
  if (me.reason != kDone && !trouble_.empty()) give_up(lock);
  leave(lock);
  return me.reason == kDone;
}

// A timer for each sleep would cost more than this. They look whether to say what they wait for, or to stop.
void Core::call_the_patient(Time now) {
  next_look_ = now + kLongWait;
  for (Waiter* w = waiters_; w != nullptr; w = w->next) call(*w, kAwake);
}

void Core::pump(Lock& lock, Time most) {
  const Alarms::Set called = std::exchange(called_, {});
  const bool flushes = !called.empty() || machine_.wants_flush();
  pumping_ = true;
  will_flush_ = flushes;
  lock.unlock();
  alarms_.ring(called);
  if (flushes) {
    use_host(lock, [&] { host_->kick(); });
    lock.lock();
    pumping_ = !collect();
    if (!pumping_) return;
    lock.unlock();
  }
  use_host(lock, [&] { host_->pump(most); });
  lock.lock();
  pumping_ = false;
  collect();
}

void Core::poll() {
  Lock lock(mutex_);
  if (pumping_ || !trouble_.empty()) return;
  pump(lock, 0);
  leave(lock);
}

// A replay takes several round trips, and other clients wait for it. The caller may serve further connections.
void Core::catch_up() {
  constexpr Time kCatchUpMax = 20 * kMillisecond;
  poll();
  for (const Time deadline = now() + kCatchUpMax; now() < deadline;) {
    Lock lock(mutex_);
    if (pumping_ || waiters_ != nullptr || !trouble_.empty() || !machine_.is_awaited()) return;
    pump(lock, kMillisecond);
    leave(lock);
  }
}

void Core::test_conditions() {
  Lock lock(mutex_);
  send(lock);
}

// Releases the lock. If nobody drives, a waiting thread takes over, and sends what is left.
void Core::leave(Lock& lock) {
  if (!pumping_ && waiters_ == nullptr && machine_.wants_flush()) {
    use_host(lock, [&] { host_->kick(); });
    collect();
  }
  if (!pumping_ && waiters_ != nullptr) call(*waiters_, kAwake);
  const Alarms::Set called = std::exchange(called_, {});
  lock.unlock();
  alarms_.ring(called);
}

// ---- answers

void Core::take_results() {
  while (const RequestResult* r = machine_.take()) {
    Answer& a = answer(r->handle);
    a.ready = true;
    a.error = r->error;
    a.state = r->state;
    a.undone = r->undone;
    a.id = r->id;
    a.results = r->results;
    a.bytes = r->bytes;
    a.findings = r->findings;
    a.postponed = r->postponed;
    a.obstacle = r->obstacle;
    a.view = machine_.routing().catalog().view;
  }
}

// True: the wait of some thread is over.
bool Core::collect() {
  try {
    if (trouble_.empty()) return find_answered();
  } catch (const std::exception& e) {
    break_down(e);
  }
  return true;
}

bool Core::find_answered() {
  take_results();
  bool answered = false;
  for (Waiter** at = &waiters_; *at != nullptr;) {
    Waiter& w = **at;
    if (!w.condition.holds(w.condition.what)) {
      at = &w.next;
      continue;
    }
    *at = w.next;
    answered = true;
    call(w, kDone);
  }
  return answered;
}

void Core::remove(const Waiter& waiter) {
  Waiter** at = &waiters_;
  while (*at != &waiter) at = &(*at)->next;
  *at = waiter.next;
}

void Core::call(Waiter& waiter, std::uint8_t reason) {
  if (waiter.reason == kAsleep) called_.add(waiter.alarm);
  waiter.reason = reason;
}

}  // namespace ndb::client::detail
