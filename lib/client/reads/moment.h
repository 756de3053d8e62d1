// A snapshot from a keeper (txn/reads/keeper.h), and where its rows are read.
#pragma once
#include "base/bytes.h"
#include "client/links/routing.h"

namespace ndb::client {

struct Moment {
  Epoch epoch = 0;
  std::shared_ptr<const Routing> routing;  // of its view: rows are read where they were then
  bool is_proposed = false;  // its round is under way (own_rounds.h), and reads have to follow that on its links

  // The fragment's present primary if that has been in sync ever since, or else another such member of its node group.
  // Route::lost: there is none. REQUIRES: routing->knows(table).
  Route route(const meta::Catalog& now, TableId table, FragmentId fragment) const;
  View view() const { return routing->catalog().view; }
  void put_name(Writer& request) const;  // at its end
};

}  // namespace ndb::client
