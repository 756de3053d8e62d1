// What an SQL server finds out from all data nodes: which one is the registrar, which ones it cannot reach, and whether
// the commits of ended leases are over (txn/locks/fences.h).
#pragma once
#include "client/machine.h"
#include "servers/messages.h"

namespace ndb::servers {

class NodeWatch {
 public:
  // Returns when it wants the next call. REQUIRES: the machine has a catalog.
  Time step(client::ClientMachine& machine, Time now, const Probe& probe);
  void hurry() { is_hurried_ = true; }  // the registrar may have changed
  void await_drain(Version ended) { ended_ = std::max(ended_, ended); }

  Version term() const { return newest_.term; }
  NodeId registrar() const { return newest_.registrar; }
  const std::vector<Address>& management() const { return newest_.management; }
  Version drained() const { return drained_; }
  NodeId unreachable() const;  // a node that serves others; 0 = none
  NodeId overdue() const;      // an early warning: that node may yet answer, or be declared dead

 private:
  struct Watched {
    client::CallId call = 0;
    Time unanswered_since = kNever;
  };
  NodeId silent_for(Time limit) const;
  void take_answers(client::ClientMachine& machine, Time now);
  void probe_all(client::ClientMachine& machine, Time now, const Probe& probe);
  Time watch_drain(client::ClientMachine& machine, Time now);

  std::map<NodeId, Watched> nodes_;
  ProbeAnswer newest_;
  Time probed_ = -kSecond;
  Time heard_ = 0;  // from any node
  bool is_hurried_ = false;

  Version ended_ = 0, drained_ = 0;
  std::vector<client::CallId> drain_calls_;
  View drain_view_ = 0;  // from which the workers were chosen
  Time next_drain_ = 0;
};

}  // namespace ndb::servers
