// A session for a thread of the engine. It has all privileges, writes no log, and is in no process list.
#pragma once
#include "guard.h"

namespace ndb::mariadb {

class BackgroundSession {
 public:
  BackgroundSession();  // both in the thread that uses it
  ~BackgroundSession();
  BackgroundSession(const BackgroundSession&) = delete;
  BackgroundSession& operator=(const BackgroundSession&) = delete;

  THD* thd() const { return thd_; }
  // As one statement, which waits so many seconds for a lock. A fault ends only that.
  template <class Work>
  void run(ulong lock_wait_s, const Work& work) {
    begin_statement(lock_wait_s);
    contain(work);
    end_statement();
  }

 private:
  void begin_statement(ulong lock_wait_s);
  void end_statement();

  THD* thd_;
  void* previous_;
};

}  // namespace ndb::mariadb
