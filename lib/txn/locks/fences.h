// Refuses the commits of SQL servers that have lost their lease or their table lock (wire::Fence).
//
// A commit that was admitted just before the end of its lease may still be under way. So the lease's locks pass on only
// when every worker has said, in one view, that it has no such commit.
#pragma once
#include <unordered_map>

#include "txn/commit/coordinator.h"

namespace ndb::txn {

class Fences {
 public:
  Fences(Context& context, const Clients& clients, const Participant& participant, const Coordinator& coordinator)
      : context_(context), clients_(clients), participant_(participant), coordinator_(coordinator) {}

  bool admits_commit(const TxnId& txn, env::LinkId link);
  void on_call(const wire::Message& m, env::LinkId link);  // wire::Type::fence_state

 private:
  struct Commit {
    std::uint64_t number = 0;
    meta::LeaseId lease = 0;
  };
  bool has_ended(meta::LeaseId lease) const;
  bool has_lost_table_lock(Version since) const;
  std::vector<TxnId> open_transactions() const;
  bool is_drained();

  Context& context_;
  const Clients& clients_;
  const Participant& participant_;
  const Coordinator& coordinator_;
  // By session, and by the number modulo limits::kClientWritesMax. They outlast their link.
  std::unordered_map<std::uint64_t, std::vector<Commit>> admitted_;
};

}  // namespace ndb::txn
