// Orders net changes so that a target which tests unique keys after each row accepts them: deletes, updates, inserts.
//
// An update becomes a delete and an insert if another update takes one of its unique values. Beyond kTakenValuesMax
// such values, that happens to every update that gives one up.
#pragma once
#include <functional>

#include "feed/net_changes.h"

namespace ndb::feed {

inline constexpr std::size_t kTakenValuesMax = 2 << 20;

using ApplyRow = std::function<Failure(Bytes before, Bytes after)>;  // one of them may be empty

// Takes the changes that have the epoch and the table of the first one. Rows that end as they began are left out.
// feed_gap: a before image is missing. REQUIRES: changes.front().
Failure apply_in_order(NetChanges& changes, SpillSpace* space, const ApplyRow& apply);

}  // namespace ndb::feed
