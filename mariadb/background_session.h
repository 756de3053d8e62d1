// A session for a thread of the engine. It has all privileges, writes no log, and is in no process list.
#pragma once
#include "server.h"

namespace ndb::mariadb {

class BackgroundSession {
 public:
  BackgroundSession();  // both in the thread that uses it
  ~BackgroundSession();
  BackgroundSession(const BackgroundSession&) = delete;
  BackgroundSession& operator=(const BackgroundSession&) = delete;

  THD* thd() const { return thd_; }
  // As one statement, which waits so many seconds for a lock. A fault ends only that.
  void run(ulong lock_wait_s, const std::function<void()>& work);

 private:
  THD* thd_;
  void* previous_;
};

}  // namespace ndb::mariadb
