#include "standing.h"

#include "membership.h"
#include "os/files.h"

namespace ndb::mariadb {
namespace {

constexpr Time kPatienceWithPull = 15 * kSecond, kPatienceWithDoubt = 5 * kSecond;
constexpr Time kTimeForRetry = 500 * kMillisecond;  // the cause of an old doubt may just have ended
constexpr Time kTouchRemembered = 3600 * kSecond;

ObjectNames all_folded(const ObjectNames& names) {
  ObjectNames folded;
  for (const ObjectName& name : names) folded.insert(name.folded());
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

void Standing::set_names(const Names& names) {
  Names folded{all_folded(names.shared), all_folded(names.tied), all_folded(names.expected)};
  const std::lock_guard lock(mutex_);
  std::swap(names_, folded);
}

void Standing::set_roles(ObjectUses roles) {
  const std::lock_guard lock(mutex_);
  roles_.swap(roles);
}

void Standing::set_doubts(Doubt passing, Doubt lasting) {
  passing.objects = all_folded(passing.objects);
  lasting.objects = all_folded(lasting.objects);
  const std::lock_guard lock(mutex_);
  if (!passing_.any()) passing_since_ = os::monotonic_now();
  passing_ = std::move(passing);
  lasting_ = std::move(lasting);
  note_certainty();
}

void Standing::set_awaited(unsigned families) {
  const std::lock_guard lock(mutex_);
  if (!awaited_.any() || mysqld_server_started == 0) awaited_since_ = os::monotonic_now();
  awaited_.families = families;
  note_certainty();
}

void Standing::note_certainty() {
  const bool has_doubt = awaited_.any() || passing_.any() || lasting_.any();
  certain_since_ = has_doubt ? kNever : std::min(certain_since_.load(), os::monotonic_now());
}

void Standing::touch(const ObjectName& name, Touch::Cause cause, std::uint64_t statement) {
  const Time now = os::monotonic_now();
  const std::lock_guard lock(mutex_);
  touched_[name.folded()] = {cause, statement, now};
  if (now < next_pruning_) return;
  std::erase_if(touched_, [&](const auto& entry) { return entry.second.at < now - kTouchRemembered; });
  next_pruning_ = now + kTouchRemembered;
}

bool Standing::is_shared(const ObjectName& name) const {
  const std::lock_guard lock(mutex_);
  return names_.shared.contains(name.folded());
}

bool Standing::may_be_shared(const ObjectName& name) const {
  const std::lock_guard lock(mutex_);
  return names_.may_be_shared(name.folded());
}

bool Standing::is_tied(const ObjectName& name) const {
  const std::lock_guard lock(mutex_);
  return names_.tied.contains(name.folded());
}

bool Standing::was_touched(const ObjectName& name) const {
  const std::lock_guard lock(mutex_);
  return touched_.contains(name.folded());
}

bool Standing::is_due(const ObjectName& name) const {
  const std::lock_guard lock(mutex_);
  return passing_.objects.contains(name.folded()) && os::monotonic_now() < passing_since_ + kPatienceWithDoubt;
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
  for (const ObjectNames* all : {&names_.shared, &names_.expected, &passing_.objects})
    std::ranges::copy_if(*all, std::inserter(names, names.end()), filter);
  return names;
}

std::map<ObjectName, Standing::Touch> Standing::touched_since(Time time, const Filter& filter) const {
  std::map<ObjectName, Touch> found;
  const std::lock_guard lock(mutex_);
  for (const auto& [name, touch] : touched_) {
    if (touch.at >= time && filter(name)) found.emplace(name, touch);
  }
  return found;
}

Failure Standing::check(const Doubt& doubt, const ObjectNames& subjects) const {
  for (const ObjectName& subject : subjects) {
    const ObjectName name = subject.folded();
    if (doubt.covers(name, names_.may_be_shared(name))) return may_be_outdated(subject, doubt.reason);
  }
  return {};
}

Failure Standing::check(const ObjectNames& subjects) const {
  const std::lock_guard lock(mutex_);
  for (const Doubt* doubt : {&lasting_, &passing_, &awaited_}) {
    if (Failure failure = check(*doubt, subjects)) return failure;
  }
  return {};
}

void Standing::wait_while(THD* thd, const std::function<bool()>& condition) const {
  constexpr ulong kStepMicroseconds = 2000;
  const auto holds = [&] {
    const std::lock_guard lock(mutex_);
    return condition();
  };
  if (!holds()) return;
  const char* stage = thd_proc_info(thd, "Waiting for shared objects");
  thd_wait_begin(thd, THD_WAIT_META_DATA_LOCK);
  while (thd->killed == NOT_KILLED && holds()) my_sleep(kStepMicroseconds);
  thd_wait_end(thd);
  thd_proc_info(thd, stage);
}

void Standing::await_pull(THD* thd) const {
  const Time began = os::monotonic_now();
  wait_while(
      thd, [&] { return awaited_.any() && os::monotonic_now() < std::min(began, awaited_since_) + kPatienceWithPull; });
}

// Without the lease, the engine refuses the cluster's tables anyway, and so their triggers.
Failure Standing::await(THD* thd, const ObjectNames& subjects) const {
  if (!membership().is_current()) {
    const auto shared = std::ranges::find_if(subjects, [&](const ObjectName& name) { return may_be_shared(name); });
    if (shared != subjects.end()) {
      if (const Failure failure = membership().await_current(thd)) return may_be_outdated(*shared, failure.sentence());
    }
  }
  if (!check(subjects)) return {};
  await_pull(thd);
  const Time began = os::monotonic_now();
  wait_while(thd, [&] {
    const Time deadline = std::max(std::min(began, passing_since_) + kPatienceWithDoubt, began + kTimeForRetry);
    return check(passing_, subjects) && os::monotonic_now() < deadline;
  });
  return check(subjects);
}

}  // namespace ndb::mariadb
