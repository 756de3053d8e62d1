#include "log_gate.h"

#include "connections.h"
#include "lock_wait.h"
#include "os/files.h"

namespace ndb::mariadb {

LogGate& log_gate() {
  static LogGate instance;
  return instance;
}

void LogGate::change(const std::function<void()>& work) {
  const std::lock_guard lock(mutex_);
  work();
  changed_.notify_all();
}

LogGate::Hold::Hold() {
  log_gate().change([this] { limit_ = log_gate().limits_.insert(log_gate().limits_.end(), 0); });
}

LogGate::Hold::~Hold() {
  log_gate().change([this] { log_gate().limits_.erase(limit_); });
}

Result<meta::Tables> LogGate::Hold::await(THD* thd, Epoch epoch, Time deadline) {
  LogGate& gate = log_gate();
  gate.change([&] { *limit_ = epoch; });
  const LockWait shown(thd, "Waiting for the binary log");
  while (!shown.is_killed() && !gate.is_closed()) {
    if (!connections().in_contact()) return Failure{Error::unreachable, connections().trouble()};
    std::unique_lock lock(gate.mutex_);
    if (gate.changed_.wait_for(lock, std::chrono::nanoseconds(kBeat), [&] { return gate.reached_ >= epoch; }))
      return gate.tables_;
    if (os::monotonic_now() > deadline) return Failure{Error::row_locked, "the binary log has not caught up"};
  }
  return Failure{Error::cancelled, {}};
}

LogGate::Freeze::Freeze() {
  log_gate().change([] { log_gate().freezes_++; });
}

LogGate::Freeze::~Freeze() {
  log_gate().change([] { log_gate().freezes_--; });
}

void LogGate::reach(Epoch epoch, const meta::Tables& tables) {
  change([&] {
    reached_ = epoch;
    tables_ = tables;
  });
}

bool LogGate::enter(Epoch epoch) {
  const auto is_open = [&] { return limits_.empty() ? freezes_ == 0 : std::ranges::min(limits_) >= epoch; };
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [&] { return is_closed_ || is_open(); });
  return !is_closed_;
}

Epoch LogGate::awaited() const {
  const std::lock_guard lock(mutex_);
  return limits_.empty() ? 0 : std::ranges::max(limits_);
}

bool LogGate::rest(Time time) {
  std::unique_lock lock(mutex_);
  return !changed_.wait_for(lock, std::chrono::nanoseconds(time), [this] { return is_closed(); });
}

void LogGate::set_closed(bool is_closed) {
  change([&] { is_closed_ = is_closed; });
}

}  // namespace ndb::mariadb
