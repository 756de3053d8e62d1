// The drains that this process needs for its proposals. They are in no log, and no invariant depends on them: a lost
// order or report costs only time, or at worst a transaction.
#pragma once
#include <map>

#include "control/drain.h"
#include "control/member.h"
#include "control/peers.h"

namespace ndb::control {

class Drains {
 public:
  Drains(const Member& member, const Peers& peers, std::uint64_t seed)
      : member_(member), peers_(peers), last_id_(seed) {}

  void set_timeout(Time timeout) { timeout_ = timeout; }
  // Whether the command may be proposed now. If not, ask again in every step; its drain ends when nobody does.
  bool admit(Time now, const meta::Command& command);
  // In every step while a job goes through the rows of its tables. If `rows` stands still, the job may wait for a
  // lock, so the users of the tables are named, and ended after the timeout. The gate stays open. The job of an
  // automatic directory ends none.
  void watch_job(Time now, const meta::Job& job, std::uint64_t rows);
  void on_reports(Time now, NodeId from, const wire::DrainReports& reports);

  bool is_idle() const { return wanted_.empty() && jobs_.empty() && sent_.empty(); }
  std::optional<wire::DrainOrders> step(Time now, env::Outbox& out);  // for all data nodes, this one included

 private:
  struct Wanted {
    meta::Command command;
    Drain drain;
    View view = 0;  // in which its scope was found
    Time asked = 0;
    std::map<NodeId, wire::DrainReport> reports{};
  };
  struct WatchedJob {
    std::uint64_t order = 0, rows = 0;
    Time progressed = 0, asked = 0;
  };
  std::vector<wire::DrainOrder> orders_of_stalled_jobs(Time now);
  void follow_catalog(Time now);
  std::optional<wire::DrainReport> sum_of_reports(Time now, const Wanted& wanted) const;

  const Member& member_;
  const Peers& peers_;
  std::uint64_t last_id_;
  Time timeout_ = 0;
  std::multimap<std::string, Wanted> wanted_;  // by the encoded command; by nothing once it is finished
  std::map<std::uint64_t, WatchedJob> jobs_;
  std::map<NodeId, Time> heard_;
  std::vector<wire::DrainOrder> sent_;
  Time sent_at_ = 0;
};

}  // namespace ndb::control
