// Real-time scheduling of the calling thread (sched(7), SCHED_RR with the lowest priority): it runs before all ordinary
// threads of the computer as soon as it is ready. For threads that sleep when there is nothing to do; the system
// reserves 5 % of the time for ordinary threads (kernel.sched_rt_runtime_us). Threads and processes that it starts are
// ordinary.
#pragma once
#include "base/errors.h"

namespace ndb::os {

// Fails with os_failed where the system does not allow it: without CAP_SYS_NICE and with `ulimit -r` 0. Ordinary again
// (`on` false) is always allowed.
Failure set_real_time(bool on);

// The opposite: the calling thread interrupts no other when it wakes up, and gets a small share of a busy processor.
void run_in_background();

}  // namespace ndb::os
