#include "scheduling.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <cstdint>
#include <utility>

#include "base/work.h"

namespace ndb::node_program {

namespace {

constexpr std::uint64_t kShortSliceNs = 100'000;  // the least that Linux takes

// The struct of sched_setattr(2), which Debian 12's C library lacks.
struct SchedulingAttributes {
  std::uint32_t size = sizeof(SchedulingAttributes), policy = 0;
  std::uint64_t flags = 0;
  std::int32_t nice = 0;
  std::uint32_t priority = 0;
  std::uint64_t runtime = 0, deadline = 0, period = 0;
};

// 0 = the system's own choice.
void set_time_slice(std::uint64_t ns) {
  SchedulingAttributes a;
  if (::syscall(SYS_sched_getattr, 0, &a, sizeof a, 0) != 0 || a.policy != SCHED_OTHER) return;
  a.runtime = ns;
  ::syscall(SYS_sched_setattr, 0, &a, 0);
}

}  // namespace

Scheduling::Scheduling(HostShare share) {
  set_time_slice(kShortSliceNs);
  cpu_set_t all;
  if (share.nodes < 2 || ::sched_getaffinity(0, sizeof all, &all) != 0) return;
  const auto count = static_cast<std::size_t>(CPU_COUNT(&all));
  const bool operator_has_chosen = CPU_COUNT(&all) != ::sysconf(_SC_NPROCESSORS_ONLN);
  if (operator_has_chosen || count < share.nodes) return;
  for (std::size_t processor = 0, n = 0; n < count; processor++) {
    if (CPU_ISSET(processor, &all) && n++ % share.nodes == share.place) CPU_SET(processor, &own_processors_);
  }
  if (::sched_setaffinity(0, sizeof own_processors_, &own_processors_) == 0) all_processors_ = all;
}

void Scheduling::review(Time now) {
  constexpr std::uint64_t kStepsFew = 5, kUnitsMany = 200;  // in a millisecond
  const auto ms = static_cast<std::uint64_t>((now - std::exchange(counted_since_, now)) / kMillisecond);
  const std::uint64_t units = work::meter.units - std::exchange(units_before_, work::meter.units);
  const bool keeps_to_own = std::exchange(steps_, 0) > kStepsFew * ms || units < kUnitsMany * ms;
  if (!all_processors_ || keeps_to_own == keeps_to_own_) return;
  const auto processors = [this](bool own) { return own ? &own_processors_ : &*all_processors_; };
  cpu_set_t present;
  if (::sched_getaffinity(0, sizeof present, &present) != 0 || !CPU_EQUAL(&present, processors(keeps_to_own_))) {
    all_processors_.reset();  // the operator has chosen others
  } else if (::sched_setaffinity(0, sizeof present, processors(keeps_to_own)) == 0) {
    keeps_to_own_ = keeps_to_own;
  }
}

// A process that restarts itself keeps both settings.
Scheduling::~Scheduling() {
  set_time_slice(0);
  if (all_processors_) ::sched_setaffinity(0, sizeof *all_processors_, &*all_processors_);
}

}  // namespace ndb::node_program
