// What sessions may know of the shared objects without asking the object thread: which are shared, which may be
// outdated on this server, and which the thread has changed lately. All names are compared in their folded form.
#pragma once
#include "server.h"

#include <atomic>
#include <map>
#include <mutex>

#include "base/ids.h"
#include "object_name.h"
#include "objects/surroundings.h"

namespace ndb::mariadb {

class Standing final : public Bulletin {
 public:
  using Filter = std::function<bool(const ObjectName&)>;

  // ---- for the object thread
  void set_shared(const ObjectNames& names) override;
  void set_local(ObjectNames names) override;
  void set_roles(ObjectUses roles) override;
  void set_doubts(unsigned families, const std::string& reason, Doubts passing, Doubts lasting) override;
  void set_awaited(unsigned families);  // a change has been acknowledged, but not pulled yet
  void touch(const ObjectName& name) override;

  // ---- for sessions
  bool is_certain_since(Time time) const { return certain_since_ <= time; }  // apart from the lease
  bool is_shared(const ObjectName& name) const;                              // also while a statement is creating it
  bool is_local(const ObjectName& name) const;  // although its database is shared; in this very spelling
  ObjectNames local_objects() const;
  bool was_touched(const ObjectName& name, Time since) const;  // within the last hour
  bool is_due(const ObjectName& name) const;  // its change could not be written a moment ago, and will be retried
  ObjectNames with_granted_roles(ObjectNames roles) const;
  ObjectNames select(const Filter& filter) const;    // of those that may be shared or are in doubt
  Failure check(const ObjectNames& subjects) const;  // none is in doubt
  // Both wait a few seconds from the beginning of the trouble at most, and end with KILL.
  Failure await(THD* thd, const ObjectNames& subjects) const;
  void await_pull(THD* thd) const;

 private:
  Failure check_passing(const ObjectNames& subjects) const;  // REQUIRES: mutex_ is held, as for the next
  void note_certainty();
  void wait_while(THD* thd, const std::function<bool()>& condition) const;

  mutable std::mutex mutex_;
  ObjectNames shared_, local_;
  ObjectUses roles_;
  unsigned awaited_ = 0, doubted_ = 0;  // families
  std::string reason_;                  // of the second
  Doubts passing_, lasting_;
  Time awaited_since_ = 0, passing_since_ = 0, next_pruning_ = 0;
  std::map<ObjectName, Time> touched_;
  std::atomic<Time> certain_since_{0};
};

Standing& standing();

}  // namespace ndb::mariadb
