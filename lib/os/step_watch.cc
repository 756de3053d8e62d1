#include "os/step_watch.h"

#include <malloc.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>

#include "base/work.h"
#include "env/limits.h"

namespace ndb::os {

void tune_allocator() {
  // Left to itself, glibc raises this threshold to 32 MiB, and then copies large buffers when they grow.
  ::mallopt(M_MMAP_THRESHOLD, 2 << 20);
  ::mallopt(M_TRIM_THRESHOLD, 16 << 20);
  // It would also collect freed small blocks, and merge them all when a large one is freed.
  ::mallopt(M_MXFAST, 0);
}

namespace {
constexpr Time kMinute = 60 * kSecond;
constexpr Time kBetweenLines = 10 * kSecond;
constexpr Time kAroundStep = kMillisecond / 20;  // for waking, receiving and sending
constexpr int kBurstLines = 10;
}  // namespace

Time StepWatch::processor_time() noexcept {
  timespec t{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
  return t.tv_sec * kSecond + t.tv_nsec;
}

std::uint64_t StepWatch::page_faults() noexcept {
  rusage u{};
  ::getrusage(RUSAGE_THREAD, &u);
  const auto us = [](timeval t) { return static_cast<std::uint64_t>(t.tv_sec * 1'000'000 + t.tv_usec); };
  if (use_.id == 0) use_.id = static_cast<std::uint64_t>(::gettid());
  use_.user_us = us(u.ru_utime);
  use_.system_us = us(u.ru_stime);
  use_.minor_faults = static_cast<std::uint64_t>(u.ru_minflt);
  use_.major_faults = static_cast<std::uint64_t>(u.ru_majflt);
  use_.sleeps = static_cast<std::uint64_t>(u.ru_nvcsw);
  use_.preemptions = static_cast<std::uint64_t>(u.ru_nivcsw);
  return use_.minor_faults + use_.major_faults;
}

void StepWatch::begin(Time now) noexcept {
  const Time passed = now - looked_;
  if (std::min(passed, busy_) > kMillisecond || passed > limits::kBeat) {  // these are system calls
    busy_ = 0;
    faults_ = page_faults();
    processor_ = processor_time();
    looked_ = now;
  }
  began_ = now;
  use_.steps++;
  work_before_ = work::begin_step();
}

void StepWatch::turn_minutes(Time now) {
  if (now - minute_began_ < kMinute) return;
  before_ = now - minute_began_ < 2 * kMinute ? minute_ : work::StepTime{};
  minute_ = {};
  minute_began_ = now;
}

bool StepWatch::at_once(Time now, Time processor) {
  if (now - burst_began_ > kBetweenLines) {
    burst_began_ = now;
    burst_lines_ = 0;
  }
  const bool busiest = processor > busiest_;
  busiest_ = std::max(busiest_, processor);
  return ++burst_lines_ <= kBurstLines || busiest;
}

bool StepWatch::end(Time now, work::StepTime* longest, std::string* text) {
  turn_minutes(now);
  const Time took = now - began_;
  busy_ += took + kAroundStep;
  if (took > std::min(minute_.took, limits::kStepMax)) {
    const Time processor = took > kMillisecond ? std::min(took, processor_time() - processor_) : took;
    const work::StepTime step{took, processor, work::meter.most, work::meter.units - work_before_,
                              took > kMillisecond ? page_faults() - faults_ : 0};
    if (took > minute_.took) minute_ = step;
    if (took > to_log_.took) to_log_ = step;
    if (processor > limits::kStepMax && at_once(now, processor)) {  // steps that only waited must not hide it
      to_log_ = step;
      logged_ = 0;
    }
  }
  *longest = std::max(minute_, before_, [](const auto& a, const auto& b) { return a.took < b.took; });
  if (to_log_.took <= limits::kStepMax || (logged_ != 0 && now - logged_ < kBetweenLines)) return false;
  logged_ = now;
  *text = "a step took " + to_log_.text();
  to_log_ = {};
  return true;
}

}  // namespace ndb::os
