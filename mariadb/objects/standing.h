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
  struct Touch {
    using Cause = TouchCause;
    Cause cause = Cause::pulled;
    std::uint64_t statement = 0;  // as in ObjectStore::Entry
    Time at = 0;
  };
  using Filter = std::function<bool(const ObjectName&)>;

  // ---- for the object thread
  void set_names(const Names& names) override;
  void set_roles(ObjectUses roles) override;
  void set_doubts(Doubt passing, Doubt lasting) override;
  void set_awaited(unsigned families);  // a change has been acknowledged, but not pulled yet
  void touch(const ObjectName& name, Touch::Cause cause, std::uint64_t statement) override;

  // ---- for sessions
  bool is_certain_since(Time time) const { return certain_since_ <= time; }  // apart from the lease
  bool is_shared(const ObjectName& name) const;
  bool may_be_shared(const ObjectName& name) const;  // also while a statement is creating it
  bool is_tied(const ObjectName& name) const;        // it is local because its tables are
  bool was_touched(const ObjectName& name) const;    // within the last hour
  bool is_due(const ObjectName& name) const;  // its change could not be written a moment ago, and will be retried
  ObjectNames with_granted_roles(ObjectNames roles) const;
  ObjectNames select(const Filter& filter) const;  // of those that may be shared or are in doubt
  std::map<ObjectName, Touch> touched_since(Time time, const Filter& filter) const;
  Failure check(const ObjectNames& subjects) const;  // none is in doubt
  // Both wait a few seconds from the beginning of the trouble at most, and end with KILL.
  Failure await(THD* thd, const ObjectNames& subjects) const;
  void await_pull(THD* thd) const;

 private:
  Failure check(const Doubt& doubt, const ObjectNames& subjects) const;  // REQUIRES: mutex_ is held, as for the next
  void note_certainty();
  void wait_while(THD* thd, const std::function<bool()>& condition) const;

  mutable std::mutex mutex_;
  Names names_;  // folded
  ObjectUses roles_;
  Doubt awaited_{.reason = "the server is still reading the shared objects"}, passing_, lasting_;
  Time awaited_since_ = 0, passing_since_ = 0, next_pruning_ = 0;
  std::map<ObjectName, Touch> touched_;
  std::atomic<Time> certain_since_{0};
};

Standing& standing();

}  // namespace ndb::mariadb
