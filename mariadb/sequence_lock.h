// MariaDB's lock of a sequence, behind a queue that KILL, max_statement_time and the lock wait timeout can end.
//
// The holder of that lock may wait long for the sequence's row, and nothing interrupts a wait for the lock itself. So a
// statement asks for it only when no other one is at the cluster. NEXTVAL in a running statement bypasses the queue,
// because MariaDB takes the lock before it calls the engine.
#pragma once
#include "server.h"

#include <condition_variable>
#include <mutex>

#include "base/errors.h"

namespace ndb::mariadb {

class SequenceLock {
 public:
  template <class Work>
  Failure run(TABLE& table, const Work& work) {
    if (Failure failure = await_turn(table.in_use)) return failure;
    SCOPE_EXIT([&] { leave(); });
    table.s->sequence->write_lock(&table);
    SCOPE_EXIT([&] { table.s->sequence->write_unlock(&table); });
    return work();
  }

  // REQUIRES: MariaDB has taken the lock for this thread.
  template <class Work>
  Failure run_locked(const Work& work) {
    enter();
    SCOPE_EXIT([&] { leave(); });
    return work();
  }

 private:
  Failure await_turn(THD* thd);
  void enter();
  void leave();

  std::mutex mutex_;
  std::condition_variable is_free_;
  std::size_t users_ = 0;  // hold MariaDB's lock, or are about to
};

}  // namespace ndb::mariadb
