// Runs the shared events, which no server keeps in the queue of its own scheduler. Each server whose scheduler is on
// computes their due times, and claims a run in the event's row before it starts MariaDB's worker. The servers that are
// less fit for an event claim it later, so they get it only if no other one has.
#pragma once
#include "object_store.h"
#include "objects/name_list.h"

class Event_timed;

namespace ndb::mariadb {

// Before an event's program does anything. MariaDB queues a shared event at its start and in each statement about it,
// until follow() takes it out. Such a run ends here.
void admit_event_run(THD* thd);

class EventRunner final : public objects::Scheduler {
 public:
  EventRunner(THD* thd, ObjectStore& store, const NameList& listed);

  void note_change(const ObjectName& name) override;
  void follow() override;
  void run_due_events() override;
  ObjectChanges take_ends() override;

 private:
  struct End {
    std::uint64_t stamp = 0;  // of the row
    bool drops = false;
  };
  bool may_run_events();
  bool load(const ObjectName& name, Event_timed* event);
  my_time_t next_due(Event_timed& event, my_time_t after_s);  // 0: never
  void plan(const ObjectName& name);
  void try_run(const ObjectName& name, my_time_t due_s);

  THD* thd_;
  ObjectStore& store_;
  const NameList& listed_;
  ObjectNames changed_, unfit_;
  std::map<ObjectName, my_time_t> due_s_;
  std::map<ObjectName, End> ends_;
  my_time_t idle_until_s_ = 0;
};

}  // namespace ndb::mariadb
