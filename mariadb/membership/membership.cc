#include "membership.h"

#include "admin/connect.h"
#include "connection_ids.h"
#include "connections.h"
#include "dictionary.h"
#include "guard.h"
#include "held_update.h"
#include "identity.h"
#include "lock_wait.h"
#include "local_census.h"
#include "log_thread.h"
#include "os/files.h"
#include "statement.h"

namespace ndb::mariadb {
namespace {

constexpr Time kAgentBeat = 50 * kMillisecond;
constexpr Time kJoinPatience = 5 * kSecond, kLeavePatience = 2 * kSecond;
constexpr Time kLeasePatience = 10 * kSecond, kPatienceWithoutNodes = 4 * kSecond;
constexpr Time kLapseIsTrouble = 2 * kSecond;

bool has_serving_node() {
  const auto catalog = dictionary().catalog();
  if (!catalog || !connections().in_contact()) return false;
  return std::ranges::any_of((*catalog)->nodes,
                             [](const auto& n) { return n.second.state == meta::NodeState::in_sync; });
}

}  // namespace

class Membership::Machine final : public client::ClientMachine {
 public:
  Machine(client::ClientOptions options, Membership& owner) : ClientMachine(std::move(options)), owner_(owner) {}

  void step(Time now, const env::Event& event, env::Outbox& out) override {
    ClientMachine::step(now, event, out);
    const std::lock_guard lock(owner_.mutex_);
    if (owner_.agent_ == nullptr || catalog() == nullptr) return;
    out.wake_at(owner_.agent_->step(*this, now));
    flush(now, out);
    if (std::exchange(answers_, calls().answers()) != calls().answers()) owner_.show_state();
  }

 private:
  Membership& owner_;
  std::uint64_t answers_ = 0;
};

Membership& membership() {
  static Membership instance;
  return instance;
}

// ---- the thread

void Membership::start() {
  if (opt_bootstrap) return;
  stop_at_ = kNever;
  is_started_ = true;
  note_catalog();
  thread_ = std::thread([this] { run(); });
  if (is_active() && has_serving_node()) wait(kJoinPatience, [this] { return number_ != 0; });
  connection_ids().follow(number_);
}

void Membership::stop() {
  change([this] {
    stop_at_ = os::monotonic_now() + (is_current() ? kLeavePatience : 0);
    if (agent_ != nullptr) agent_->leave();
  });
  if (thread_.joinable()) thread_.join();
  is_started_ = false;
  is_active_ = false;
  connection_ids().restore_counter();
}

void Membership::note_catalog() { is_active_ = is_started_ && dictionary().catalog(); }

void Membership::run() {
  my_thread_init();
  do {
    if (is_active()) contain([this] { serve(); });
  } while (!wait(kAgentBeat, [this] { return stop_at_ != kNever; }));
  my_thread_end();
}

// A server that is cut off gives up its lease rather than hold the locks of others for ever.
void Membership::serve() {
  const auto model = connections().get();
  if (!model) return;
  const std::uint64_t cluster = (*model)->catalog()->cluster_id;
  Machine machine(options_for_clone(**model), *this);
  const std::unique_ptr<client::Host> host = admin::loop_host()(machine);
  const auto agent = std::make_shared<servers::Agent>(describe_server(machine.options()), os::random_seed());
  const auto install = [this](AgentPointer new_agent, client::Host* new_host) {
    const std::lock_guard lock(mutex_);
    agent_ = std::move(new_agent);
    host_ = new_host;
    show_state();
  };
  install(agent, host.get());
  SCOPE_EXIT([&] { install(nullptr, nullptr); });
  for (Time lapse = 0;;) {
    const Time began = os::monotonic_now();
    host->pump(kAgentBeat);
    lapse = is_current() ? 0 : lapse + std::min(os::monotonic_now() - began, kAgentBeat);
    lapse_ = lapse;
    has_long_lapse_ = lapse >= kLeasePatience || (has_long_lapse_ && lapse != 0);
    connection_ids().follow(number_);
    if (const auto known = dictionary().catalog(); known && (*known)->cluster_id != cluster) return;
    std::string clause = is_current() || lapse >= kLapseIsTrouble ? trouble() : "";
    if (clause.empty()) clause = log_thread().trouble();
    const std::lock_guard lock(mutex_);
    if (const NodeId node = agent->overdue_node(); node != 0 && clause.empty())
      clause = fmt::format("gets no answer from data node {}", node);
    if (clause.empty()) clause = held_update().clause();
    agent->report_binlog_lag(log_thread().lag_ms());
    agent->complain(clause.empty() ? "" : name_of(agent->self()) + " " + clause);
    learn_management_servers(cluster, agent->management_servers());
    agent->report_stranding(reason_for_stranding());
    agent->mention(local_census().notice(name_of(agent->self())));
    if (agent->has_left() || began >= stop_at_) return;
    if (lapse >= kLeasePatience && agent->lease() != 0 && !agent->duty().locks.empty()) return;
  }
}

// A reader that finds the server current must not see a lease under which it is not yet.
void Membership::show_state() {
  const meta::LeaseId lease = agent_ != nullptr ? agent_->lease() : 0;
  if (lease != lease_) {
    serves_until_ = 0;
    if (lease_ != 0 && stop_at_ == kNever)
      sql_print_warning("NDB: the server has lost its lease, and with it its locks");
    lease_ = lease;
  }
  if (lease != 0) number_ = agent_->self().number;
  unreachable_node_ = agent_ != nullptr ? agent_->unreachable_node() : NodeId{0};
  serves_until_ = agent_ != nullptr ? agent_->serves_until() : 0;
  changed_.notify_all();
}

// ---- for other threads

Membership::AgentPointer Membership::agent() const {
  const std::lock_guard lock(mutex_);
  return agent_;
}

void Membership::change(const std::function<void()>& work) {
  const std::lock_guard lock(mutex_);
  work();
  if (host_ != nullptr) host_->post([] {});
  changed_.notify_all();
}

bool Membership::wait(Time most, const std::function<bool()>& condition) {
  std::unique_lock lock(mutex_);
  return changed_.wait_for(lock, std::chrono::nanoseconds(most), condition);
}

bool Membership::is_current() const { return !is_active_ || os::monotonic_now() < serves_until_; }

Failure Membership::await_current(THD* thd) {
  if (unreachable_node_ == 0 && is_current()) return {};
  const LockWait shown(thd, "Waiting for the cluster");
  const bool is_clients = thd != nullptr && thd->system_thread == NON_SYSTEM_THREAD && thd->thread_id != 0;
  const Time age = is_clients ? static_cast<Time>(microsecond_interval_timer() - thd->start_utime) * kMicrosecond : 0;
  for (Time waited = std::min<Time>(age, lapse_); unreachable_node_ == 0; waited += kAgentBeat) {
    if (wait(kAgentBeat, [this] { return is_current(); })) return {};
    if (shown.is_killed()) return {Error::cancelled, {}};
    if (thd != nullptr && notes_of(thd).has_waited_for_lease) break;
    if (waited >= (has_serving_node() ? kLeasePatience : kPatienceWithoutNodes)) break;
  }
  const std::string clause = own_trouble();
  if (clause.empty()) return {};
  if (thd != nullptr) notes_of(thd).has_waited_for_lease = true;
  return {Error::unreachable, "this server " + clause};
}

// A server that carries out no round soon stops being current.
Failure Membership::await_duty(THD* thd) {
  const AgentPointer own = agent();
  if (own == nullptr) return {};
  const LockWait shown(thd, "Waiting for the cluster");
  std::optional<std::uint64_t> duty;
  const auto is_done = [&] {
    if (!duty) duty = own->duty().number;
    return agent_ != own || own->has_fulfilled(*duty);
  };
  while (!wait(kAgentBeat, is_done)) {
    if (shown.is_killed()) return {Error::cancelled, {}};
    if (Failure failure = await_current(thd)) return failure;
  }
  return {};
}

// Background sessions go on, since the server needs them to become current again.
bool Membership::ends_waits_of(const THD& thd) const {
  return unreachable_node_ != 0 || (has_long_lapse_ && thd.thread_id != 0 && !is_current());
}

std::string Membership::own_trouble() const {
  if (const NodeId node = unreachable_node_) return fmt::format("cannot reach data node {}", node);
  if (is_current()) return {};
  const std::string cause = connections().trouble();
  return "gets no lease from the data nodes" + (cause.empty() ? "" : ": " + cause);
}

std::string Membership::trouble() const {
  if (std::string clause = own_trouble(); !clause.empty()) return clause;
  const std::lock_guard lock(mutex_);
  return object_trouble_;
}

void Membership::note_object_trouble(std::string clause) {
  const std::lock_guard lock(mutex_);
  object_trouble_ = std::move(clause);
}

}  // namespace ndb::mariadb
