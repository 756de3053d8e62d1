// The leases of the clients whose links one machine reads: the node, or a worker with links of its own.
//
// A link's first heartbeat begins its lease, and every frame renews it. When the lease expires, the link is closed. So
// whatever txn::Worker::client_down() frees also ends with the lease, and no late commit can arrive. A client that
// sends no heartbeat has no lease, and keeps its link.
//
// Leases run on a clock that stops while the machine does not read its links: the renewals may be waiting for it.
#pragma once
#include <vector>

#include "env/limits.h"
#include "env/machine.h"
#include "wire/client_lease.h"

namespace ndb::node {

class ClientLeases {
 public:
  void set_interval(Time interval);  // HeartbeatIntervalDbApi; a lease follows it from its next heartbeat on
  void on_heartbeat(env::LinkId link, Bytes body, env::Outbox& out);
  void on_frame(env::LinkId link) {
    if (link < leases_.size()) leases_[link].renewed = clock_;
  }
  void forget(env::LinkId link);  // it has closed

  // Call it at the end of each step, and at least with every limits::kBeat. Calls closed(link) for each expired lease.
  template <class F>
  void expire(Time now, env::Outbox& out, F closed) {
    input_held_ |= out.hold_input;
    if (now - looked_ < limits::kBeat) return;
    for (const env::LinkId link : take_expired(now)) {
      out.close(link);
      closed(link);
    }
  }

 private:
  struct Lease {
    Time length = 0;  // 0 = none
    Time renewed = 0;
    Time asked = 0;  // the interval that the client knows, or will read
  };
  std::vector<env::LinkId> take_expired(Time now);

  std::vector<Lease> leases_;  // by link
  Time interval_ = wire::kClientIntervalDefault;
  Time clock_ = 0;
  Time looked_ = 0;          // when the clock advanced last
  bool input_held_ = false;  // since then
};

}  // namespace ndb::node
