#pragma once
#include "meta/catalog.h"

namespace ndb::txn {

// What a client is told when its transaction has lost its branch in this fragment. An alteration or a reorganisation
// may have dropped the fragment while all nodes are well.
inline Error why_branch_is_lost(const meta::Catalog& c, FragmentRef ref) {
  return c.home(ref) == kNoGroup ? Error::stale_view : Error::node_failure;
}

}  // namespace ndb::txn
