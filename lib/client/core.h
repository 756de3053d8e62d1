// The inside of the blocking API: one machine, one host, and a lock. Included by cluster.cc and its neighbours only.
//
// The first waiting thread drives: it pumps the host for all; the others sleep until it has a result for them or stops
// pumping. While a thread pumps, only it uses the machine, and others reach it through Host::post().
#pragma once
#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <vector>

#include "client/cluster.h"

namespace ndb::client::detail {

// The result of a handle's last step: taken from the machine by the pumping thread.
struct Answer {
  bool ready = false;
  Error error = Error::ok;
  wire::TxnState state = wire::TxnState::open;
  bool undone = false;
  TxnId id;
  std::uint16_t results = 0;
  Bytes bytes;                         // in the machine, until the next send() or release()
  const Findings* findings = nullptr;  // the same
};

struct Numbers {  // of AUTO_INCREMENT: [next, end) belong to this client
  std::uint64_t next = 0, end = 0, used = 0;
  std::uint64_t skipped = 0;  // between given numbers, since another client last moved the counter
};

class Core {
 public:
  Core(ClientOptions options, const MakeHost& make_host) : machine_(std::move(options)), host_(make_host(machine_)) {}

  Time now() { return host_->now(); }
  bool inherited() const { return host_->inherited(); }

  // Runs f(machine) while no other thread uses the machine, then sends what f queued.
  template <class F>
  void with(F f) {
    std::unique_lock lock(mutex_);
    if (!pumping_) {
      f(machine_);
      if (!machine_.wants_flush()) return;
      host_->kick();
      collect();
      wake_the_answered();
      return;
    }
    bool done = false;
    host_->post([&] {
      std::lock_guard inner(mutex_);
      f(machine_);
      done = true;
    });
    wait_locked(lock, kNever, [&] { return done; });
  }

  // Waits until f() is true, evaluated when the machine is not being stepped; false: the time is over.
  template <class F>
  bool wait(Time deadline, F f) {
    std::unique_lock lock(mutex_);
    return wait_locked(lock, deadline, f);
  }

  // Takes what has arrived, without waiting.
  void poll() {
    std::unique_lock lock(mutex_);
    if (pumping_) return;
    pump(lock, 0);
    wake_a_driver();
  }

  // REQUIRES: inside with() or in a wait()'s condition.
  ClientMachine& machine() { return machine_; }

  Answer& answer(Handle h) {  // REQUIRES: as machine()
    if (h >= answers_.size()) answers_.resize(h + std::size_t{1});
    return answers_[h];
  }

  std::size_t batched = 0;  // slots that batches hold; as machine()

  // For side tables, by their ids. The first three: as machine().
  std::uint64_t long_values = 0, last_hidden_key = 0;
  std::map<TableId, std::uint64_t> next_sweep_ms;
  std::mutex numbers_mutex;
  std::map<TableId, Numbers> numbers;

 private:
  // A thread that sleeps while another one pumps; the pumping one checks whether its result has arrived.
  struct Waiter {
    bool (*check)(void*);
    void* what;
    bool done = false;
    Waiter* next = nullptr;
    std::condition_variable changed{};  // one each, so that an answer wakes only its own thread
  };
  void wake_the_answered() {
    for (Waiter* w = waiters_; w != nullptr; w = w->next) {
      if (w->done || !w->check(w->what)) continue;
      w->done = true;
      w->changed.notify_one();
    }
  }
  // The chosen thread may be leaving already: then it wakes the next one.
  void wake_a_driver() {
    for (Waiter* w = waiters_; w != nullptr; w = w->next) {
      if (w->done) continue;
      w->changed.notify_one();
      return;
    }
  }
  void leave(Waiter* me) {
    Waiter** p = &waiters_;
    while (*p != me) p = &(*p)->next;
    *p = me->next;
  }

  template <class F>
  bool wait_locked(std::unique_lock<std::mutex>& lock, Time deadline, F f) {
    if (!pumping_ && f()) return true;
    Waiter me{[](void* what) { return (*static_cast<F*>(what))(); }, &f};
    me.next = waiters_;
    waiters_ = &me;
    constexpr Time kLongWait = kSecond / 4;
    for (Time began = kNever; !me.done;) {
      const Time now = host_->now();
      began = std::min(began, now);
      if (deadline != kNever || now - began >= kLongWait) host_->still_waits(deadline == kNever ? now - began : 0);
      if (now >= deadline) break;
      if (pumping_) {
        const auto most = std::chrono::nanoseconds(std::min(deadline - now, kSecond));
        me.changed.wait_for(lock, most, [&] { return me.done || !pumping_; });
        continue;
      }
      pump(lock, std::min(deadline - now, kLongWait));
    }
    leave(&me);
    if (!pumping_) wake_a_driver();
    return me.done;
  }
  void pump(std::unique_lock<std::mutex>& lock, Time most) {
    pumping_ = true;
    lock.unlock();
    host_->pump(most);
    lock.lock();
    pumping_ = false;
    collect();
    wake_the_answered();
  }
  void collect() {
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
    }
  }

  std::mutex mutex_;
  bool pumping_ = false;
  Waiter* waiters_ = nullptr;
  ClientMachine machine_;
  std::unique_ptr<Host> host_;
  std::vector<Answer> answers_;
};

}  // namespace ndb::client::detail
