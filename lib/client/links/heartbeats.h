// Renews the leases of a client's links (node/client_leases.h).
//
// It shares nothing with the rest of the machine, which uses it only in steps. So the machine's host may call send()
// between steps from any thread, while the owner is busy with something else.
#pragma once
#include <map>

#include "env/machine.h"
#include "wire/client_lease.h"

namespace ndb::client {

class Heartbeats {
 public:
  // From now on, new links get a lease. The caller promises to step the machine when it asks for that, or to call
  // send() at least every wire::kClientIntervalMin.
  void enable() { enabled_ = true; }
  void send(Time now, env::Outbox& out) {  // those that are due
    if (now >= due_) send_due(now, out);
    out.wake_at(due_);
  }

  // ---- for the machine
  void link_up(Time now, env::LinkId link, WorkerId reader, env::Outbox& out);  // to a node that knows leases
  void on_interval(Time now, env::LinkId link, Bytes body, env::Outbox& out);
  bool link_down(Time now, env::LinkId link);  // true: this client has lately been silent for a whole lease

 private:
  struct Link {
    WorkerId reader = kControl;
    Time sent = 0;
    Time interval = wire::kClientIntervalDefault;
    Time lapsed_until = 0;  // an idle program learns of the end of its link much later
    void note_lapse(Time now);
  };
  void send_due(Time now, env::Outbox& out);
  void beat(Time now, env::LinkId id, Link& link, env::Outbox& out);

  std::map<env::LinkId, Link> links_;
  Time due_ = kNever;
  bool enabled_ = false;
};

}  // namespace ndb::client
