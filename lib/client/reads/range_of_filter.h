// Finds an ordered index that holds the rows of a filter close together.
#pragma once
#include <optional>

#include "client/cluster.h"

namespace ndb::client {

// A range that contains all rows that pass the filter, and perhaps others; nothing: no index helps. Of several indexes
// it takes the one with the most equalities and bounds. REQUIRES: store::Filter::parse() accepts the filter.
std::optional<RangeOptions> range_of_filter(const Table& t, Bytes filter);

}  // namespace ndb::client
