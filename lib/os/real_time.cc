#include "os/real_time.h"

#include <sched.h>
#include <sys/resource.h>

namespace ndb::os {

Failure set_real_time(bool on) {
  sched_param p{};
  p.sched_priority = on ? 1 : 0;
  if (::sched_setscheduler(0, (on ? SCHED_RR : SCHED_OTHER) | SCHED_RESET_ON_FORK, &p) == 0) return {};
  return {Error::os_failed,
          "the system does not allow real-time scheduling: give the program CAP_SYS_NICE, or raise 'ulimit -r'"};
}

void run_in_background() {
  constexpr int kNiceness = 10;
  const sched_param none{};
  ::sched_setscheduler(0, SCHED_BATCH, &none);  // on Linux both concern this thread only
  ::setpriority(PRIO_PROCESS, 0, kNiceness);
}

}  // namespace ndb::os
