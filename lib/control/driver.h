// Controls reorganisations. It runs beside the leader of the metadata log and takes the running job's tables from phase
// to phase, limits::kLotTables at a time, so that a phase costs one entry and one barrier for all of them. It
// holds nothing that a new leader would need: phases and queues are in the catalog, and nodes report their progress in
// a phase repeatedly.
//
//   phase       entered when                                            left when
//   (none)      tables are left in the queue, or a job waits            every group has a member that serves
//   prepare     these tables are next                                   barrier
//   doubling    every node writes twice from the next transaction on    barrier: no older transaction is open
//   copying                                                             every fragment's primary reports: copied
//   deciding                                                            ... reports: counts and checksums agree,
//                                                                       and all replicas have trees and saved rows
//   ======== commit point: the log entry that enters `switched` ========
//   switched    reads and locks go to the new fragments                 barrier: no older transaction is open
//   settling    no new writes to the old fragments                      barrier: no writes there any more
//   cleaning                                                            every primary reports: cleaned
//   (finished)
//
// `switched` and the end also wait until the epoch of everything written before them is durable. A cluster that loses
// all its power is restored with the rows of the last durable epoch and the newest catalog, and the two must match.
//
// A job that is rolled back after it left copies in fragments that stay also goes through `settling` and `cleaning`
// (meta/apply/apply_reorg.cc).
//
// A failed report (memory full, copies differ) rolls the job back. Above the line, so does the loss of the last member
// of a group that only receives copies (NodeDown). For a job that is to be resumed, this loss counts after
// limits::kTargetPatience. For a change of leader, see the log entry LeaderStarts.
#pragma once
#include <map>

#include "control/drains.h"
#include "control/durable_barrier.h"
#include "control/leader.h"
#include "control/member.h"
#include "env/machine.h"
#include "reorg/messages.h"

namespace ndb::control {

class Driver {
 public:
  // body of a job_report
  void on_report(Bytes body);
  void on_report(const reorg::JobReport& r);
  void step(Time now, Member& member, const Leader& leader, Drains& drains, env::Outbox& out);

  // The epoch that has to become durable before the job continues; 0 = none.
  Epoch durable_wanted() const { return durable_wanted_; }

  // Progress for display: the rows that the present lot has copied, while it copies.
  struct Progress {
    std::uint64_t job = 0;
    meta::Phase phase = meta::Phase::none;
    std::uint64_t rows_copied = 0;
  };
  Progress progress(const meta::Catalog& c) const;

 private:
  struct Done {  // sum of the reports of the current phase
    bool all = false;
    Error error = Error::ok;
    std::uint64_t rows = 0;
    Epoch epoch = 0;
  };
  Done reported_done(const meta::Catalog& c, const meta::Job& job) const;
  const Done& reported(const meta::Catalog& c, const meta::Job& job);
  bool may_switch(const meta::Catalog& c, const meta::Job& job, const Leader& leader);
  void next_tables(Time now, const meta::Catalog& catalog, const meta::Job& job, const Leader& leader, Member& member,
                   Drains& drains, env::Outbox& out);
  void give_up(Time now, const meta::Catalog& catalog, const meta::Group& lost, const Leader& leader, Member& member,
               env::Outbox& out);

  std::map<NodeId, reorg::JobReport> reports_;
  Done reported_;           // of the reports so far, under the view that follows
  View reported_view_ = 0;  // 0 = to be counted again
  DurableBarrier members_;  // of the last change of any group
  meta::RequestId asked_;
  std::uint64_t rows_copied_ = 0;
  Time target_lost_ = kNever;  // since when the target group has had no member in sync
  Epoch durable_wanted_ = 0;
};

}  // namespace ndb::control
