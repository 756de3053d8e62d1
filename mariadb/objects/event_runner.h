// Lets one server run the shared events: the one with a running scheduler that holds a named lock. The others keep them
// out of their scheduler's queue, so that all servers show the same definition.
#pragma once
#include "local_objects.h"
#include "table_locks.h"

namespace ndb::mariadb {

class EventRunner {
 public:
  // Before the server loads its events: its scheduler then starts only with the first call of follow().
  static void hold_scheduler();
  explicit EventRunner(THD* thd) : thd_(thd) {}

  static bool has_scheduler();
  bool leads() const { return lead_ != nullptr; }
  // `shared`: all such events. `changed`: those that were written, or have become shared or local, since the last call.
  void follow(const std::set<ObjectName>& shared, const std::set<ObjectName>& changed);

 private:
  void choose_role(bool is_wanted);
  void queue(const ObjectName& event, bool runs);

  THD* thd_;
  std::unique_ptr<HeldLock> lead_;
  std::set<ObjectName> unread_;  // their table may have been locked
  Time next_try_ = 0;
};

}  // namespace ndb::mariadb
