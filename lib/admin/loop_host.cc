// Runs a client's machine on sockets. While its program does something else, a ticker renews its leases. The ticker
// steps the machine only if data nodes keep snapshots or locks for it.
#include <mutex>
#include <optional>

#include "admin/connect.h"
#include "client/host.h"
#include "client/machine.h"
#include "os/daemon.h"
#include "os/loop.h"
#include "os/ticker.h"
#include "os/waiting.h"

namespace ndb::admin {

namespace {

static_assert(os::Ticker::kPeriod <= wire::kClientIntervalMin);

class LoopHost final : public client::Host {
 public:
  explicit LoopHost(env::Machine& machine) : loop_(std::make_unique<os::Loop>(machine, options_for(machine))) {
    auto* client = dynamic_cast<client::ClientMachine*>(&machine);
    if (client == nullptr) return;
    ticker_.emplace([this, client] {
      if (client->needs_steps()) client->step_if_idle();
      renew(client->heartbeats());
    });
    if (ticker_->started()) client->heartbeats().enable();
  }
  ~LoopHost() override {
    if (inherited()) (void)loop_.release();  // ending it would end the parent's sockets, and wait for its threads
  }
  Time now() override { return os::Loop::now(); }
  void pump(Time most) override {
    NDB_CHECK(!inherited());
    const std::lock_guard lock(mutex_);
    loop_->run_once(most);
  }
  void kick() override {
    if (inherited()) return;
    const std::lock_guard lock(mutex_);
    loop_->step(env::Event{});
  }
  void post(std::function<void()> f) override {
    NDB_CHECK(!inherited());
    loop_->post([this, f = std::move(f)] {
      f();
      loop_->step(env::Event{});
    });
  }
  void still_waits(Time unanswered) override {
    if (unanswered < os::Waiting::kSilenceMax) return os::Waiting::look();
    // The client cannot tell them apart: a request that waits for a lock is not answered either.
    const os::Waiting waiting("for a lock, or for the data nodes to answer; 'ndb-mgm why' says whether they serve",
                              unanswered);
    os::Waiting::look();
  }
  bool inherited() const override { return forks_ != os::forks(); }

 private:
  static os::LoopOptions options_for(const env::Machine& machine) {
    os::LoopOptions o;
    o.log_from = env::Severity::critical;  // a tool says itself what went wrong
    if (const auto* client = dynamic_cast<const client::ClientMachine*>(&machine))
      o.bind_addresses = client->options().bind_addresses;
    return o;
  }
  void renew(client::Heartbeats& heartbeats) {
    const std::unique_lock lock(mutex_, std::try_to_lock);
    if (!lock) return;  // a loop that runs has the machine's timer
    try {
      heartbeats.send(os::Loop::now(), loop_->outbox());
      loop_->send_only();
    } catch (const std::exception&) {  // NOLINT(bugprone-empty-catch)
      // No memory: the next tick tries again, and half a frame ends the link.
    }
  }

  std::mutex mutex_;  // guards the loop against the ticker
  std::unique_ptr<os::Loop> loop_;
  const unsigned forks_ = os::forks();
  std::optional<os::Ticker> ticker_;  // the last member, so that it ends first
};

}  // namespace

client::MakeHost loop_host() {
  return [](env::Machine& m) { return std::make_unique<LoopHost>(m); };
}

}  // namespace ndb::admin
