// The inside of the blocking API: one machine, one host, and a lock. Included by cluster.cc and its neighbours only.
//
// The lock guards the machine. The first waiting thread drives: it pumps the host for all, and holds the lock only
// during a step. The others put their requests into the machine and sleep until it has a result for them, or leaves.
// So a round trip costs a thread one sleep, and the requests of many threads leave in one frame.
//
// An exception leaves the machine in an unknown state, and so breaks the connection for good. Its links are closed,
// which frees its locks, and every call throws, in all threads.
#pragma once
#include <algorithm>
#include <atomic>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "client/alarms.h"
#include "client/cluster.h"
#include "client/host.h"
#include "client/machine.h"
#include "client/written_keys.h"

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
  Bytes postponed{};                   // the same
  const char* obstacle = nullptr;
  View view = 0;  // of the catalog when it came
};

// What a transaction remembers of a request until its answer.
struct Sent {
  std::size_t written_before = 0;
  std::vector<TableId> on_disk;
};

struct RequestAhead {
  Sent sent;
  std::function<void(Error, Bytes)> each;
  Writer next;  // the operations that were collected since, as a request has them
  std::size_t operations = 0;
};

// What the reads without locks of a transaction need.
struct ReadView {
  std::shared_ptr<Snapshot> moment;
  std::map<TableId, WrittenKeys> written;
};

struct NumberBlock {  // of AUTO_INCREMENT: [next, end) belong to this client
  std::uint64_t next = 0, end = 0, used = 0;
  std::uint64_t skipped = 0;               // between given numbers, since another client last moved the counter
  std::uint64_t passed = 0;                // the counter will never be lower, even after a restart
  std::atomic<bool> is_refilling = false;  // a thread asks the cluster for numbers (block_lock.h)
  bool has_waiters = false;
};

// For what a destructor does with a connection, which may be broken.
template <class F>
void unless_broken(F f) {
  try {
    f();
  } catch (const std::exception&) {  // the next call of its owner throws
  }
}

class Core {
 public:
  Core(ClientOptions options, const MakeHost& make_host)
      : machine_(std::move(options), *this), host_(make_host(machine_)) {}

  ~Core();
  Core(const Core&) = delete;
  Core& operator=(const Core&) = delete;
  Time now() { return host_->now(); }
  bool inherited() const { return host_->inherited(); }

  // Runs f(machine) while no other thread uses the machine, then sends what f queued.
  template <class F>
  void with(F f) {
    Lock lock(mutex_);
    guard(lock, [&] { f(machine()); });
    if (machine_.wants_flush()) send(lock);
  }

  // Waits until f() is true, evaluated while no other thread uses the machine; false: the time is over.
  template <class F>
  bool wait(Time deadline, F f) {
    return ask_and_wait([](ClientMachine&) {}, f, deadline, false);
  }

  // As with(ask) and a wait() without a deadline. False: it `may_stop`, and interrupted() has said so.
  template <class Ask, class F>
  bool exchange(Ask ask, bool may_stop, F f) {
    return ask_and_wait(ask, f, kNever, may_stop);
  }

  void poll();             // takes what has arrived, without waiting
  void test_conditions();  // one may have become true outside the machine

  // REQUIRES: inside with() or in a wait()'s condition.
  ClientMachine& machine() { return machine_; }

  Answer& answer(Handle h) {  // REQUIRES: as machine()
    if (h >= answers_.size()) answers_.resize(h + std::size_t{1});
    return answers_[h];
  }

  std::size_t batched = 0;          // slots that batches hold; as machine()
  bool (*interrupted)() = nullptr;  // the same; Cluster::interrupt_when()

  Time (*lock_wait_timeout)() = nullptr;                      // the same; Cluster::limit_lock_waits()
  void (*announce_wait)(bool begins) = nullptr;               // the same; Cluster::announce_waits()
  void (*name_user)(wire::SqlUser&) = [](wire::SqlUser&) {};  // the same; Cluster::name_users()
  std::size_t (*row_cache_bytes)() = nullptr;                 // Cluster::cache_rows()
  // For side tables, by their ids. The first five: as machine().
  std::uint64_t long_values = 0, last_hidden_key = 0, counter_calls = 0, scan_waits = 0;
  std::map<TableId, std::uint64_t> next_sweep_ms;
  std::mutex numbers_mutex;
  std::map<TableId, NumberBlock> numbers;

 private:
  using Lock = std::unique_lock<std::mutex>;
  struct Condition {
    bool (*holds)(void*);
    void* what;
  };
  struct Waiter;
  class Announcement {
   public:
    explicit Announcement(void (*announce)(bool)) : announce_(announce) { tell(true); }
    ~Announcement() { tell(false); }
    Announcement(const Announcement&) = delete;
    Announcement& operator=(const Announcement&) = delete;

   private:
    void tell(bool begins) const { announce_ != nullptr ? announce_(begins) : void(); }
    void (*announce_)(bool);
  };
  class SharedMachine final : public ClientMachine {
   public:
    SharedMachine(ClientOptions options, Core& core) : ClientMachine(std::move(options)), core_(core) {}
    void step(Time now, const env::Event& event, env::Outbox& out) override;
    void step_if_idle() override;

   private:
    Core& core_;
    std::set<env::LinkId> open_;
  };

  template <class F>
  void guard(Lock& lock, F f) {
    if (trouble_.empty()) [[likely]] {
      try {
        return f();
      } catch (const std::exception& e) {
        break_down(e);
      }
    }
    give_up(lock);
  }
  template <class Ask, class F>
  bool ask_and_wait(const Ask& ask, F& f, Time deadline, bool may_stop) {
    Lock lock(mutex_);
    bool holds = false;
    guard(lock, [&] {
      ask(machine());
      take_results();  // some requests end at once
      holds = f();
    });
    if (holds) return true;
    const Announcement announcement(announce_wait);
    return await(lock, {[](void* what) { return (*static_cast<F*>(what))(); }, &f}, deadline, may_stop);
  }
  template <class F>
  void use_host(Lock& lock, F f);
  void break_down(const std::exception& e);
  [[noreturn]] void give_up(Lock& lock);

  void send(Lock& lock);
  void wake_driver(Lock& lock);
  bool await(Lock& lock, Condition condition, Time deadline, bool may_stop);
  void pump(Lock& lock, Time most);
  void catch_up();
  void leave(Lock& lock);
  void take_results();
  bool collect();
  bool find_answered();
  void remove(const Waiter& waiter);
  void call(Waiter& waiter, std::uint8_t reason);
  void call_the_patient(Time now);

  std::mutex idle_mutex_;  // held during step_if_idle()
  bool closing_ = false;
  std::mutex mutex_;
  std::string trouble_;      // what has broken the connection
  bool pumping_ = false;     // a thread uses the host without the lock
  bool will_flush_ = false;  // ... and will step the machine before it sleeps
  Waiter* waiters_ = nullptr;
  Alarms alarms_;
  Alarms::Number last_alarm_ = 0;
  Alarms::Set called_;  // they ring when the lock is free
  Time next_look_ = 0;  // of the threads that wait without a deadline
  SharedMachine machine_;
  std::unique_ptr<Host> host_;
  std::vector<Answer> answers_;
};

}  // namespace ndb::client::detail
