// In a small cluster, a client is its own keeper of snapshots (txn/reads/keeper.h). It chooses the epoch itself, so its
// first read can follow the round at once, and counts if the round confirms that epoch.
//
//   client                          every worker in sync, in one view (txn/reads/holds.h)
//     | propose(E), a read in E ------>| enters E + 1, holds the epochs from max(E, top) on
//     |<---------------- top, the rows |
//     | confirm(the highest top) ----->| only if that is above E; the read is then repeated
//     | retain(the epochs in use) ---->| frees the other versions
//
// One round is under way at a time. Whatever goes wrong, the snapshot comes from a keeper instead.
#pragma once
#include <map>
#include <set>

#include "client/links/calls.h"
#include "wire/snapshot.h"

namespace ndb::client {

class OwnRounds {
 public:
  OwnRounds(Context& context, Links& links, Calls& calls) : context_(context), links_(links), calls_(calls) {}

  bool is_free() const { return pending_.empty(); }
  bool begin();  // false: only a keeper can do it now. REQUIRES: is_free()
  enum class News : std::uint8_t { none, other_epoch, confirmed, failed };
  News advance(Time now);
  Epoch epoch() const { return epoch_; }  // of the last round

  void use(Epoch epoch) { used_[epoch]++; }
  void release(Epoch epoch);
  Time due() const { return due_; }
  bool renew(Time now);  // true: it has sent the list of the epochs in use
  NodeId first_holder() const { return holders_.empty() ? NodeId{0} : holders_.begin()->first; }

 private:
  using Member = std::pair<NodeId, WorkerId>;
  bool find_members();
  void call_all(wire::SnapshotStep step);

  Context& context_;
  Links& links_;
  Calls& calls_;
  std::vector<Member> members_;  // of the last round
  std::set<Member> holders_;     // that may hold an epoch for this client
  std::vector<CallId> pending_;
  View view_ = 0;
  Epoch epoch_ = 0, top_ = 0;
  bool is_second_ = false;
  Time rests_until_ = 0;               // 0: it does not rest
  std::map<Epoch, std::size_t> used_;  // by so many snapshots
  bool has_surplus_ = false;
  Time due_ = kNever;
};

}  // namespace ndb::client
