// Aggregates that the data nodes compute: count, sum, min, max and avg, for all rows or for each group.
//
//   AggregateOptions o{.group_by = {day}, .aggregates = {{Function::count_rows}, {Function::sum, amount}}};
//   auto days = client::aggregate(*cluster, orders, o);
//   for (std::size_t g = 0; g < days->size(); g++) print(days->key(g, 0).i, days->count(g, 0), *days->text(g, 1));
//
// They cover the rows that a scan with the same filter and range would return in a snapshot, each once,
// also across a failover or a reorganisation. Sums of integers and decimals are exact and cannot overflow.
#pragma once
#include <functional>
#include <memory>
#include <optional>

#include "client/reads/snapshot.h"
#include "store/aggregation.h"
#include "store/exact_sum.h"

namespace ndb::client {

using store::Aggregate;
using store::Function;

struct AggregateOptions {
  std::vector<std::uint16_t> group_by{};  // columns. Nulls form one group, and texts follow their collations
  std::vector<Aggregate> aggregates{};
  std::string filter{};                          // store/filter.h
  std::optional<RangeOptions> range{};           // index_range.h
  std::size_t bytes_max = limits::kGroupsBytes;  // of the groups in this process; beyond it: too_many_groups
  std::function<bool()> interrupted{};           // asked now and then; if true, the call fails with `cancelled`
  // As in store::Aggregation. The call fails with value_out_of_range if one is undecided for some row.
  std::vector<std::string> expressions{};
  std::vector<Bytes> more_rows{};  // images that count as well, whatever the filter and the range say
};

// The groups, in no order. Without group_by there is exactly one. `n` is a place in AggregateOptions::aggregates.
class Aggregates {
 public:
  // What aggregate() does, for any source of scans.
  static Result<Aggregates> compute(const Table& t, const AggregateOptions& options,
                                    const std::function<Result<Scan>(const ScanOptions&)>& start);

  std::size_t size() const;
  Value key(std::size_t group, std::size_t place) const;  // in group_by
  // Of count_rows the rows; of any other aggregate, the values that were not null.
  std::uint64_t count(std::size_t group, std::size_t n) const;
  // The value of any aggregate, as SQL prints it; nothing = null. An exact average has four more digits than its
  // column. The sum of a date or a time is that of its days or microseconds (store/value.h).
  std::optional<std::string> text(std::size_t group, std::size_t n) const;
  // REQUIRES: min or max. Null if there was no value. It may view `scratch`.
  Value extreme(std::size_t group, std::size_t n, std::string* scratch) const;
  // REQUIRES: sum or avg, not of FLOAT or DOUBLE. The sum, also for avg; that of a decimal without its point.
  store::ExactSum sum(std::size_t group, std::size_t n) const;
  // Whether a key, a minimum or a maximum is one of several equal texts, such as 'a' and 'A'.
  bool has_other_spellings() const;

 private:
  Table table_;  // owns the shape of the groups
  std::shared_ptr<store::Groups> groups_;
};

// bad_aggregate: store::Aggregation::check() says what cannot be asked for. Other errors are those of a scan.
Result<Aggregates> aggregate(Cluster& cluster, const Table& t, const AggregateOptions& options);
Result<Aggregates> aggregate(Snapshot& snapshot, const Table& t, const AggregateOptions& options);

}  // namespace ndb::client
