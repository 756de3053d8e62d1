#include "duty_thread.h"

#include "background_session.h"
#include "dictionary.h"
#include "discovery.h"
#include "held_update.h"
#include "index_flushes.h"
#include "local_census.h"
#include "object_thread.h"
#include "persistent_statistics.h"
#include "proxy_locks.h"
#include "write_gate.h"

namespace ndb::mariadb {
namespace {

constexpr Time kDutyBeat = 50 * kMillisecond;
constexpr Time kBlockerLook = 2 * kMillisecond;

void follow_gates(const std::vector<servers::Resource>& locks, std::vector<servers::Blocker>* blockers) {
  for (const servers::Space space : {servers::Space::statements, servers::Space::commits}) {
    const auto lock = std::ranges::find(locks, WriteGate::lock_of(space));
    WriteGate& gate = WriteGate::of(space);
    gate.set_closed(lock != locks.end());
    if (lock != locks.end() && !gate.is_empty()) blockers->push_back({*lock});
  }
}

}  // namespace

DutyThread& duty_thread() {
  static DutyThread instance;
  return instance;
}

void DutyThread::start() {
  if (opt_bootstrap) return;
  is_running_ = true;
  thread_ = std::thread([this] { run(); });
}

void DutyThread::stop() {
  is_running_ = false;
  if (thread_.joinable()) thread_.join();
  agent_.reset();
}

void DutyThread::run() {
  BackgroundSession session;
  ProxyLocks proxies(session.thd());
  while (is_running_) {
    Time rest = kDutyBeat;
    session.run(0, [&] { rest = carry_out(session.thd(), proxies); });
    if (rest == kDutyBeat) session.run(0, [&] { persistent_statistics().follow_catalog(session.thd()); });
    if (rest == kDutyBeat) contain([] { local_census().tend(); });
    if (rest == kDutyBeat) contain([] { held_update().tend(); });
    membership().wait(rest, [this] { return agent_ != nullptr && agent_->duty().number != duty_.number; });
  }
}

bool DutyThread::apply(THD* thd) {
  if (dictionary().advance(duty_.version)) return false;
  forget_old_definitions(thd);
  persistent_statistics().follow_catalog(thd);
  const std::uint64_t pull = object_thread().request_pull(applied_objects_ != duty_.objects);
  while (!object_thread().settle(pull, kDutyBeat)) {
    if (!is_running_) return false;
  }
  applied_ = duty_.number;
  applied_objects_ = duty_.objects;
  reported_.reset();
  return true;
}

Time DutyThread::carry_out(THD* thd, ProxyLocks& proxies) {
  index_flushes().tend(thd);
  if (const auto agent = membership().agent(); agent != agent_) {
    agent_ = agent;
    duty_ = {};
    applied_ = applied_objects_ = 0;
    reported_.reset();
  }
  membership().wait(0, [this] {
    if (agent_ != nullptr && agent_->duty().number != duty_.number) duty_ = agent_->duty();
    return true;
  });
  if (applied_ != duty_.number && !apply(thd)) return kDutyBeat;
  if (reported_ && reported_->empty() && !proxies.has_surplus()) return kDutyBeat;
  proxies.keep_exactly(duty_.locks);
  std::optional<std::vector<servers::Blocker>> blockers = proxies.blockers();
  if (!blockers) return kBlockerLook / 4;
  follow_gates(duty_.locks, &*blockers);
  if (agent_ != nullptr && blockers != reported_) membership().change([&] { agent_->fulfil(duty_.number, *blockers); });
  reported_ = std::move(blockers);
  return kBlockerLook;
}

}  // namespace ndb::mariadb
