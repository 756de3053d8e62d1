// Finds deadlocks across the cluster, and ends each with one victim.
//
// Every worker reports the waits that have lasted limits::kWaitReportedAfter to the *detector*: the worker 0 of the
// lowest data node in sync. Reports are of different moments, so a cycle in them is only a suspicion. The detector asks
// the workers again. Waits that are in both reports all existed when it asked, and a cycle of these is a deadlock.
//
// If a range that is still being locked holds up another member of the cycle, that range yields and nobody fails.
// Otherwise the victim is the member with the fewest changes and, among these, the one whose wait began last.
#pragma once
#include <map>
#include <set>

#include "txn/commit/participant.h"

namespace ndb::txn {

// Who waits for whom.
class WaitGraph {
 public:
  struct Edge {
    Context::Member at;
    WaitEdge wait;
  };
  explicit WaitGraph(std::vector<Edge> edges) : edges_(std::move(edges)) { prune(); }
  const std::vector<Edge>& edges() const { return edges_; }  // those on a cycle, or on the way to one
  std::vector<Edge> cycle() const;                           // in its order. REQUIRES: there are edges
  void remove(const TxnId& waiter);

 private:
  void prune();
  std::vector<Edge> edges_;
};

class Deadlocks {
 public:
  Deadlocks(Context& context, Participant& participant) : context_(context), participant_(participant) {}

  void on_message(const wire::Message& m, NodeId from);  // waits, waits_wanted, wait_broken
  void on_time();
  Time wake() const { return std::min(context_.report_waits_at, search_at_); }

  // ---- for operators
  std::vector<WaitEdge> waits() const;                              // at this worker
  const std::deque<wire::Deadlock>& last() const { return last_; }  // that this worker has detected
  // One for each blocker, also if it has just ended: a writer that times out pauses before it waits again.
  std::vector<WaitEdge> recent_long_waits() const;

 private:
  struct Report {
    Time received = 0;
    std::vector<WaitEdge> waits;
  };

  // ---- at every worker
  WaitEdge edge(std::uint32_t waiter, std::uint32_t blocker, std::uint32_t blocking_range) const;
  void report(bool is_asked);
  void remember_long(const std::vector<WaitEdge>& waits);
  // ---- at the detector
  void take_report(Context::Member from, Reader in);
  void search();
  void break_cycles();
  void remember(std::vector<WaitGraph::Edge> cycle, const TxnId& victim);

  Context& context_;
  Participant& participant_;
  std::uint64_t heard_ = 0;  // the detector's last question
  bool has_reported_ = false;
  std::map<TxnId, std::pair<Time, WaitEdge>> long_waits_;  // by blocker, with the time when it was seen

  std::map<Context::Member, Report> reports_;
  std::uint64_t question_ = 0;
  std::vector<WaitGraph::Edge> suspects_;
  std::set<Context::Member> asked_;
  std::map<TxnId, Time> broken_;  // their other waits are about to end, too
  Time search_at_ = kNever;
  Time searched_ = 0;
  std::deque<wire::Deadlock> last_;
};

}  // namespace ndb::txn
