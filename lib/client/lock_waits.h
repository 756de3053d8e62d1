// Which transactions wait for which, at all workers. The workers answer at slightly different moments.
#pragma once
#include <map>
#include <set>

#include "client/cluster.h"
#include "wire/activity.h"

namespace ndb::client {

class LockWaits {
 public:
  explicit LockWaits(Cluster& cluster);  // takes one round trip, and a second at most

  // The open transactions of this client that work for an SQL connection, with its number.
  static std::map<wire::PublicId, std::uint64_t> users_of(Cluster& cluster);

  bool is_complete() const { return is_complete_; }  // false: a node is silent or swamped
  std::optional<Time> waited(wire::PublicId transaction) const;
  std::set<wire::PublicId> blockers_of(wire::PublicId transaction) const;  // also those that its blockers wait for

 private:
  struct Wait {
    wire::PublicId blocker;
    Time waited;
  };
  void take(const Result<std::string>& answer);

  std::multimap<wire::PublicId, Wait> waits_;
  bool is_complete_ = true;
};

}  // namespace ndb::client
