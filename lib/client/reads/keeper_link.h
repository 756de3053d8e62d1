// A client's talk with its keeper (txn/reads/keeper.h). One call is under way at a time, so a new snapshot serves all
// who have asked since the last call, and a list of the epochs in use is exact. It also shows that the keeper is alive.
#pragma once
#include <map>
#include <optional>

#include "client/links/calls.h"

namespace ndb::client {

class KeeperLink {
 public:
  KeeperLink(Context& context, Links& links, Calls& calls) : context_(context), links_(links), calls_(calls) {}

  struct Granted {
    Epoch epoch = 0;
    View view = 0;
  };
  bool is_free() const { return call_ == 0; }
  // Asks for a snapshot. REQUIRES: is_free().
  Failure open(Time now, env::Outbox& out);
  std::optional<Result<Granted>> take(Time now);  // the answer to that
  void use(Epoch epoch) { used_[epoch]++; }
  void adopt(Epoch epoch) { use(epoch), lacks_list_ = true; }  // one that another node has kept
  void release(Epoch epoch);

  Time due() const;                        // for the next list
  void renew(Time now, env::Outbox& out);  // sends it, if it is due
  Time listed_at() const { return listed_; }
  NodeId node() const { return keeper_; }

 private:
  NodeId choose(Time now, env::Outbox& out);
  Failure call(std::uint8_t flags, Time now, env::Outbox& out);

  Context& context_;
  Links& links_;
  Calls& calls_;
  std::map<Epoch, std::size_t> used_;  // by so many snapshots
  std::map<NodeId, Time> shunned_;     // until then
  NodeId keeper_ = 0;
  CallId call_ = 0;
  bool opens_ = false;
  bool has_surplus_ = false;  // the keeper may hold epochs that are not in use
  bool lacks_list_ = false;   // or lack some that are
  Time listed_ = 0;
};

}  // namespace ndb::client
