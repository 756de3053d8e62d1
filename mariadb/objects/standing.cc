#include "standing.h"

#include "local_census.h"
#include "lock_wait.h"
#include "membership.h"
#include "os/files.h"

namespace ndb::mariadb {
namespace {

constexpr Time kPatienceWithPull = 15 * kSecond, kPatienceWithDoubt = 5 * kSecond;
constexpr Time kTimeForRetry = 500 * kMillisecond;  // the cause of an old doubt may just have ended
constexpr Time kTouchRemembered = 3600 * kSecond;

Doubts all_folded(const Doubts& doubts) {
  Doubts folded;
  for (const auto& [name, reason] : doubts) folded[name.folded()] = reason;
  return folded;
}

Failure may_be_outdated(const ObjectName& subject, const std::string& reason) {
  return {Error::not_ready, fmt::format("{} may have changed: {}", subject.title(), reason)};
}

}  // namespace

Standing& standing() {
  static Standing instance;
  return instance;
}

void Standing::set_shared(const ObjectNames& names) {
  ObjectNames folded;
  for (const ObjectName& name : names) folded.insert(name.folded());
  const std::lock_guard lock(mutex_);
  shared_.swap(folded);
}

void Standing::set_local(ObjectNames names) {
  const std::lock_guard lock(mutex_);
  local_.swap(names);
  if (names != local_) local_census().outdate();
}

void Standing::set_roles(ObjectUses roles) {
  const std::lock_guard lock(mutex_);
  roles_.swap(roles);
}

void Standing::set_doubts(unsigned families, const std::string& reason, Doubts passing, Doubts lasting) {
  const std::lock_guard lock(mutex_);
  if (doubted_ == 0 && passing_.empty()) passing_since_ = os::monotonic_now();
  doubted_ = families;
  reason_ = reason;
  passing_ = all_folded(passing);
  lasting_ = all_folded(lasting);
  note_certainty();
}

void Standing::set_awaited(unsigned families) {
  const std::lock_guard lock(mutex_);
  if (awaited_ == 0 || mysqld_server_started == 0) awaited_since_ = os::monotonic_now();
  awaited_ = families;
  note_certainty();
}

void Standing::note_certainty() {
  const bool has_doubt = (awaited_ | doubted_) != 0 || !passing_.empty() || !lasting_.empty();
  certain_since_ = has_doubt ? kNever : std::min(certain_since_.load(), os::monotonic_now());
}

void Standing::touch(const ObjectName& name) {
  const Time now = os::monotonic_now();
  const std::lock_guard lock(mutex_);
  touched_[name.folded()] = now;
  if (now < next_pruning_) return;
  std::erase_if(touched_, [&](const auto& entry) { return entry.second < now - kTouchRemembered; });
  next_pruning_ = now + kTouchRemembered;
}

bool Standing::is_shared(const ObjectName& name) const {
  const std::lock_guard lock(mutex_);
  return shared_.contains(name.folded());
}

bool Standing::is_local(const ObjectName& name) const {
  const std::lock_guard lock(mutex_);
  return local_.contains(name);
}

ObjectNames Standing::local_objects() const {
  const std::lock_guard lock(mutex_);
  return local_;
}

bool Standing::was_touched(const ObjectName& name, Time since) const {
  const std::lock_guard lock(mutex_);
  const auto found = touched_.find(name.folded());
  return found != touched_.end() && found->second >= since;
}

bool Standing::is_due(const ObjectName& name) const {
  const std::lock_guard lock(mutex_);
  return passing_.contains(name.folded()) && os::monotonic_now() < passing_since_ + kPatienceWithDoubt;
}

ObjectNames Standing::with_granted_roles(ObjectNames roles) const {
  const std::lock_guard lock(mutex_);
  for (std::size_t before = 0; std::exchange(before, roles.size()) != roles.size();) {
    for (const auto& [role, granted] : roles_) {
      if (roles.contains(role)) roles.insert(granted.begin(), granted.end());
    }
  }
  return roles;
}

ObjectNames Standing::select(const Filter& filter) const {
  ObjectNames names;
  const std::lock_guard lock(mutex_);
  std::ranges::copy_if(shared_, std::inserter(names, names.end()), filter);
  std::ranges::copy_if(names_of(passing_), std::inserter(names, names.end()), filter);
  return names;
}

Failure Standing::check_passing(const ObjectNames& subjects) const {
  for (const ObjectName& subject : subjects) {
    const ObjectName name = subject.folded();
    if (passing_.contains(name)) return may_be_outdated(subject, passing_.at(name));
    if (!shared_.contains(name) && name.family() != kTriggers) continue;
    if ((doubted_ & name.family()) != 0) return may_be_outdated(subject, reason_);
    if ((awaited_ & name.family()) != 0)
      return may_be_outdated(subject, "the server is still reading the shared objects");
  }
  return {};
}

Failure Standing::check(const ObjectNames& subjects) const {
  const std::lock_guard lock(mutex_);
  for (const ObjectName& subject : subjects) {
    if (const auto doubt = lasting_.find(subject.folded()); doubt != lasting_.end())
      return {Error::not_ready, fmt::format("this server cannot use {}: {}", subject.title(), doubt->second)};
  }
  return check_passing(subjects);
}

void Standing::wait_while(THD* thd, const std::function<bool()>& condition) const {
  constexpr ulong kStepMicroseconds = 2000;
  const auto holds = [&] {
    const std::lock_guard lock(mutex_);
    return condition();
  };
  if (!holds()) return;
  const LockWait wait(thd, "Waiting for shared objects");
  while (thd->killed == NOT_KILLED && holds()) my_sleep(kStepMicroseconds);
}

void Standing::await_pull(THD* thd) const {
  const Time began = os::monotonic_now();
  wait_while(
      thd, [&] { return awaited_ != 0 && os::monotonic_now() < std::min(began, awaited_since_) + kPatienceWithPull; });
}

// Without the lease, the engine refuses the cluster's tables anyway, and so their triggers.
Failure Standing::await(THD* thd, const ObjectNames& subjects) const {
  if (!membership().is_current()) {
    const auto shared = std::ranges::find_if(subjects, [&](const ObjectName& name) { return is_shared(name); });
    if (shared != subjects.end()) {
      if (const Failure failure = membership().await_current(thd)) return may_be_outdated(*shared, failure.sentence());
    }
  }
  if (!check(subjects)) return {};
  await_pull(thd);
  const Time began = os::monotonic_now();
  wait_while(thd, [&] {
    const Time deadline = std::max(std::min(began, passing_since_) + kPatienceWithDoubt, began + kTimeForRetry);
    return check_passing(subjects) && os::monotonic_now() < deadline;
  });
  return check(subjects);
}

}  // namespace ndb::mariadb
