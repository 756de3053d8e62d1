// Runs the shared events, which no server keeps in the queue of its own scheduler. Each server whose scheduler is on
// computes their due times, and claims a run in the event's row before it starts MariaDB's worker. The servers that are
// less fit for an event claim it later, so they get it only if no other one has.
#pragma once
#include "object_store.h"
#include "objects/ledger.h"

class Event_timed;

namespace ndb::mariadb {

class EventRunner final : public objects::Scheduler {
 public:
  // Before the server loads its events: its scheduler then starts only with the first call of follow().
  static void hold_scheduler();
  // While the result exists, a statement changes an event, and MariaDB's own scheduler may start it.
  static std::shared_ptr<void> begin_statement();
  static bool has_statement();
  static bool has_started(const THD& worker);  // and not MariaDB's scheduler

  EventRunner(THD* thd, ObjectStore& store, const Ledger& ledger);

  void note_change(const ObjectName& name) override;
  void follow() override;
  void run_due_events() override;
  bool admit(const ObjectName& name) override;
  std::uint64_t take_last_local_run(const ObjectName& name) override;
  ObjectNames ending() const override;

 private:
  bool may_run_events();
  bool load(const ObjectName& name, Event_timed* event);
  my_time_t next_due(Event_timed& event, my_time_t after_s);  // 0: never
  void plan(const ObjectName& name);
  void try_run(const ObjectName& name, my_time_t due_s);

  THD* thd_;
  ObjectStore& store_;
  const Ledger& ledger_;
  ObjectNames changed_, ending_, unfit_;
  std::map<ObjectName, my_time_t> due_s_, local_runs_s_;
  my_time_t idle_until_s_ = 0;
};

}  // namespace ndb::mariadb
