// The branches that a transaction is known to have, and what direct requests have done there (wire/direct.h).
#pragma once
#include <vector>

#include "client/links/routing.h"
#include "wire/direct.h"

namespace ndb::client {

class KnownBranches {
 public:
  void clear() {
    all_.clear();
    has_news_ = false;
    lost_ = {};
  }
  void note_opened(Bytes operations, const Routing& routing);  // by a request to the coordinator

  // Where these operations can go directly, overtaking the earlier ones. Node 0: they need the coordinator.
  Route route_of(Bytes operations, Bytes earlier, const Routing& routing) const;
  void note_work(FragmentId fragment, Bytes operations, std::uint32_t step, bool has_changes);
  void note_lost(const wire::LostRequest& request);  // no further one goes directly

  bool has(TableId table, FragmentId fragment) const { return place_of(table, fragment) < all_.size(); }
  bool has_news() const { return has_news_; }
  void write_report(Writer& link, WorkerId coordinator, std::uint64_t transaction);

 private:
  std::size_t place_of(TableId table, FragmentId fragment) const;  // all_.size(): none

  std::vector<wire::DirectWork> all_;
  bool has_news_ = false;
  wire::LostRequest lost_;
};

}  // namespace ndb::client
