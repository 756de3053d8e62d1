// The places between which an ordered index is read:
//
//   const store::SortOrder& by_age = *t.orders()[0];                       // (city, age)
//   client::RangeOptions r;
//   client::set_range(by_age, {{Value::of_bytes("Oslo")}}, IndexBound{Value::of_int(30)}, {}, &r);
//   client::ScanOptions o;
//   o.range = r;
//   auto scan = cluster->scan(t, o);                                       // from Oslo, from 30 on, the youngest first
#pragma once
#include <map>
#include <optional>

#include "client/cluster.h"

namespace ndb::client {

struct IndexBound {
  Value value;  // not null
  bool included = true;
};

// Rows whose first columns in the index have the values `equal` (nulls, too) and whose next one is not below `low` and
// not above `high`. A row with a null there is between no bounds. value_out_of_range: a value that no row can have.
// Of a prefix, the range holds all rows that begin like these values; ScanOptions::filter can leave the others out.
Error set_range(const store::SortOrder& order, Values equal, const std::optional<IndexBound>& low,
                const std::optional<IndexBound>& high, RangeOptions* range);

// What is known of a table's rows, for estimates.
struct TableSummary {
  double rows = 0;
  // By index id: for each column, how many rows have the same values in it and in those before it.
  std::map<std::uint64_t, std::vector<double>> rows_per_value;
};
Result<TableSummary> summary_of(Cluster& cluster, const Table& t);

}  // namespace ndb::client
