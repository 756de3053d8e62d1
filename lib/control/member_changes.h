// Beside the leader: ends the passages of members (meta/members.h), by completing or undoing them.
//
// A leaving member is released when nothing depends on it any more:
//  * it knows that it is no primary, and the transactions that it coordinated have ended (I6);
//  * no entering member is still being filled;
//  * the files of the other members in sync restore the durable epoch (I7); and
//  * the change feeds that are connected have read the epochs that perhaps only its log holds (I10).
//
// A passage is undone when the entering node stays down, or the leaving member stays the only one in sync.
#pragma once
#include <map>

#include "control/drains.h"
#include "control/leader.h"
#include "control/member.h"

namespace ndb::control {

class MemberChanges {
 public:
  static constexpr Time kPatience = 10 * kSecond;  // before it undoes a passage: a node may just be restarting

  void step(Time now, Member& member, const Leader& leader, Drains& drains, env::Outbox& out);
  Epoch durable_wanted() const { return durable_wanted_; }  // after step(); 0 = none

 private:
  struct Watch {
    View view = 0;  // of the group; the rest begins anew with each
    Time stuck_since = kNever;
    int epochs = 0;     // that have become durable in this view, as far as the release needs them
    Epoch durable = 0;  // the last of them
    meta::RequestId asked;
  };
  bool may_go(Watch& w, const meta::Catalog& c, const meta::Group& g, const meta::Node& leaving, const Leader& leader);

  std::map<NodeId, Watch> watched_;
  Epoch durable_wanted_ = 0;
};

}  // namespace ndb::control
