#include "handler/aggregate.h"

#include "meta/features.h"

namespace ndb::handler {

bool may_aggregate(Transaction& x, const client::Table& table) {
  return x.cluster().catalog()->feature_level >= meta::kLevelWithAggregates && x.changed(table.id()) == nullptr;
}

Result<std::optional<client::Aggregates>> try_aggregate(Transaction& x, const client::Table& table,
                                                        client::AggregateOptions options) {
  options.interrupted = x.interrupted;
  const auto start = [&](const client::ScanOptions& o) { return x.committed().scan(table, o); };
  auto groups = client::Aggregates::compute(table, options, start, true);
  const Error e = groups.error();
  if (e == Error::ok && !groups->has_other_spellings()) return std::optional(std::move(*groups));
  const bool rows_may_do = e == Error::ok || e == Error::too_many_groups || e == Error::no_such_table ||
                           e == Error::no_such_index || e == Error::scan_interrupted || e == Error::value_out_of_range;
  if (!rows_may_do) return groups.failure();
  return std::optional<client::Aggregates>();
}

}  // namespace ndb::handler
