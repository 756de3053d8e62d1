#include "client/reads/index_range.h"

#include <algorithm>

#include "store/sort_order.h"

namespace ndb::client {

Error set_range(const store::SortOrder& order, Values equal, const std::optional<IndexBound>& low,
                const std::optional<IndexBound>& high, RangeOptions* range) {
  range->index = order.id();
  std::string prefix;
  for (std::size_t i = 0; i < equal.size(); i++) {
    if (Error e = order.append(i, equal[i], &prefix); e != Error::ok) return e;
  }
  range->first = range->last = prefix;
  range->behind_first = false;
  range->behind_last = true;
  if (!low && !high) return Error::ok;
  const std::size_t next = equal.size();
  // With DESC the high values come first, and nulls last.
  const bool descending = order.descending(next);
  const std::optional<IndexBound>& begin = descending ? high : low;
  const std::optional<IndexBound>& end = descending ? low : high;
  if (begin) {
    if (Error e = order.append(next, begin->value, &range->first); e != Error::ok) return e;
    range->behind_first = !begin->included && !order.is_prefix(next);
  } else if (!descending && order.nullable(next)) {
    order.append(next, Value::null(), &range->first);
    range->behind_first = true;
  }
  if (end) {
    if (Error e = order.append(next, end->value, &range->last); e != Error::ok) return e;
    range->behind_last = end->included || order.is_prefix(next);
  } else if (descending && order.nullable(next)) {
    order.append(next, Value::null(), &range->last);
    range->behind_last = false;
  }
  return Error::ok;
}

Result<TableSummary> summary_of(Cluster& cluster, const Table& t) {
  ScanOptions o;
  o.summary = true;
  auto scan = cluster.scan_fragments(t, std::move(o));
  if (!scan) return scan.failure();
  TableSummary sum;
  std::map<std::uint64_t, std::vector<double>> seen;  // rows that were counted for each index and column
  Bytes described;
  for (auto more = scan->next(&described);; more = scan->next(&described)) {
    if (!more) return more.failure();
    if (!*more) break;
    Reader r(described);
    const auto rows = static_cast<double>(r.u64());
    sum.rows += rows;
    for (std::uint16_t indexes = r.u16(); indexes > 0 && !r.bad(); indexes--) {
      std::vector<double>& per_value = sum.rows_per_value[r.u64()];
      per_value.resize(std::max<std::size_t>(per_value.size(), r.u16()));
      for (double& of_column : per_value) {
        const double different = std::max(r.get<double>(), 1 / std::max(rows, 1.0));
        of_column += 1 / different - 1;  // others in this fragment with the same values
      }
    }
  }
  // Each fragment has its share of the rows with a value: what they have beside one row adds up.
  for (auto& [index, per_value] : sum.rows_per_value) {
    for (double& of_column : per_value) of_column = std::clamp(of_column + 1, 1.0, std::max(sum.rows, 1.0));
  }
  return sum;
}

}  // namespace ndb::client
