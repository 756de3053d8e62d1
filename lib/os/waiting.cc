#include "os/waiting.h"

#include <algorithm>
#include <chrono>
#include <mutex>
#include <thread>
#include <utility>

#include "os/files.h"

namespace ndb::os {

namespace {

thread_local Waiting* t_innermost_waiting = nullptr;
void (*g_tell_waiting)(std::string_view) = nullptr;

// Threads that wait for the same thing, and a request that is repeated, share one sentence.
void tell_unless_repeated(Time now, const std::string& what) {
  constexpr Time kRepeatAfter = 30 * kSecond;
  static std::mutex mutex;
  static std::string last;
  static Time last_at = 0;
  const std::lock_guard lock(mutex);
  if (what == last && now - last_at < kRepeatAfter) return;
  last = what;
  last_at = now;
  g_tell_waiting("waiting " + what);
}

}  // namespace

Waiting::Waiting(std::string what, Time for_long)
    : what_(std::move(what)), since_(monotonic_now() - for_long), outer_(std::exchange(t_innermost_waiting, this)) {}

Waiting::~Waiting() { t_innermost_waiting = outer_; }

// The innermost wait that is overdue names the cause best, and speaks for those around it.
void Waiting::look() {
  if (g_tell_waiting == nullptr || t_innermost_waiting == nullptr) return;
  const Time now = monotonic_now();
  Waiting* w = t_innermost_waiting;
  while (w != nullptr && now - w->since_ < kSilenceMax) w = w->outer_;
  if (w == nullptr || w->told_) return;
  tell_unless_repeated(now, w->what_);
  for (; w != nullptr; w = w->outer_) w->told_ = true;
}

void Waiting::sleep(Time duration) {
  const Time until = monotonic_now() + duration;
  for (Time left = duration; left > 0; left = until - monotonic_now()) {
    std::this_thread::sleep_for(std::chrono::nanoseconds(std::min(left, kLookEvery)));
    look();
  }
}

void Waiting::tell_with(void (*tell)(std::string_view)) { g_tell_waiting = tell; }

}  // namespace ndb::os
