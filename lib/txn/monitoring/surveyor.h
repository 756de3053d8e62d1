// A worker's side of wire/activity.h: it reports its load, lists what clients have open here, and ends it.
//
// A list has a bounded length and no entry for each lock, so a survey costs the same however large a transaction is.
#pragma once
#include "txn/locks/deadlocks.h"
#include "txn/redo/persistence.h"
#include "txn/reads/snapshots.h"

namespace ndb::txn {

class Surveyor {
 public:
  Surveyor(Context& context, const Replicas& replicas, const Clients& clients, const Persistence& persistence,
           Participant& participant, Coordinator& coordinator, Snapshots& snapshots, const Deadlocks& deadlocks)
      : context_(context),
        replicas_(replicas),
        clients_(clients),
        persistence_(persistence),
        participant_(participant),
        coordinator_(coordinator),
        snapshots_(snapshots),
        deadlocks_(deadlocks) {}

  void on_time();
  void note_busy_step() { busy_steps_++; }
  void tell(Writer& to_servers) {  // the report of the last period, once
    if (!report_message_.empty()) [[unlikely]]
      to_servers.raw(std::exchange(report_message_, {}).view());
  }

  wire::WorkerSurvey survey(std::size_t most) const;
  // Only its coordinator aborts a transaction, and only before the decision: so no commit is ever split.
  wire::Killed kill(const wire::Kill& order);
  wire::PublicId client_of(env::LinkId link) const;  // 0 = none

 private:
  wire::Meters meters() const;
  std::set<std::uint32_t> list_waits(std::size_t most, wire::WorkerSurvey* survey) const;  // returns their branches
  void list_branches(std::size_t most, const std::set<std::uint32_t>& first, wire::WorkerSurvey* survey) const;
  void list_transactions(std::size_t most, wire::WorkerSurvey* survey) const;
  wire::OpenTransaction describe(const TxnId& t, env::LinkId link, Time began) const;
  std::uint64_t ms_since(Time t) const { return static_cast<std::uint64_t>((context_.now - t) / kMillisecond); }

  Context& context_;
  const Replicas& replicas_;
  const Clients& clients_;
  const Persistence& persistence_;
  Participant& participant_;
  Coordinator& coordinator_;
  Snapshots& snapshots_;
  const Deadlocks& deadlocks_;
  Time period_began_ = kNever;
  wire::LoadReport report_;
  Writer report_message_;
  std::uint64_t busy_steps_ = 0;
};

}  // namespace ndb::txn
