#include "run_lock.h"

#include "client/table_lock.h"
#include "meta/catalog.h"
#include "os/files.h"
#include "os/waiting.h"

namespace ndb::cli {
namespace {

constexpr Time kLockPatience = 15 * kSecond;  // a new registrar first hears from all SQL servers
constexpr Time kUnlockPatience = kSecond;

std::vector<meta::LockedTable> name_of_run_lock() { return {{"ndb-converge", meta::TableLockMode::named}}; }

// The lower half is for the connection of an SQL server.
meta::TableLockId draw_lock_id() { return (os::random_seed() | 1U) << 32U; }

}  // namespace

RunLock::~RunLock() {
  if (cluster_ == nullptr) return;
  const Time deadline = os::monotonic_now() + kUnlockPatience;
  (void)client::TableLocker(*cluster_).unlock(id_, [&](const Failure& /*obstacle*/) {
    return os::monotonic_now() < deadline ? Failure{} : Failure{Error::timed_out, {}};
  });
}

bool RunLock::is_taken_by_another() const {
  cluster_->refresh();
  const auto catalog = cluster_->catalog();
  return std::ranges::any_of(
      catalog->locks, [&](const auto& lock) { return lock.first != id_ && lock.second.tables == name_of_run_lock(); });
}

Failure RunLock::ask() {
  const Time deadline = os::monotonic_now() + kLockPatience;
  return client::TableLocker(*cluster_).lock(id_, name_of_run_lock(), [&](const Failure& obstacle) -> Failure {
    if (obstacle.error == Error::row_locked || is_taken_by_another()) return {Error::row_locked, {}};
    if (os::monotonic_now() < deadline) return {};
    return {Error::unreachable, "no data node answers"};
  });
}

// An operator's host need not reach the data nodes. Without the lock, each step is still bound to its version.
bool RunLock::take(Time deadline) {
  auto connected = connect_cluster(tool_.connectstring, kLockPatience);
  Failure failure = connected.failure();
  if (connected) {
    cluster_ = std::move(*connected);
    id_ = draw_lock_id();
    failure = ask();
  }
  const os::Waiting waiting("for another ndb-converge to end; interrupt that one if its file is outdated");
  while (failure.error == Error::row_locked) {
    if (os::monotonic_now() >= deadline) return false;
    os::Waiting::sleep(2 * os::Waiting::kLookEvery);
    if (!is_taken_by_another()) failure = ask();
  }
  if (!failure) return true;
  cluster_.reset();
  tool_.note("warning: this run cannot keep another one from starting: " + failure.sentence());
  return true;
}

void RunLock::keep() {
  if (cluster_ != nullptr) cluster_->refresh();
}

bool RunLock::confirm() {
  if (cluster_ == nullptr) return true;
  if (is_taken_by_another()) return false;
  if (cluster_->catalog()->locks.contains(id_)) return true;
  Failure failure = ask();
  if (failure.error == Error::lease_expired) {  // an id serves only once
    id_ = draw_lock_id();
    failure = ask();
  }
  return failure.error != Error::row_locked;
}

}  // namespace ndb::cli
