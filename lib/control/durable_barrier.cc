#include "control/durable_barrier.h"

namespace ndb::control {

void DurableBarrier::note_idle_clock() {
  if (durable_ && epochs_ == 0) epochs_ = 1;  // none is under way
}

}  // namespace ndb::control
