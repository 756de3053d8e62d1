#include "handler/shadowed_prefix.h"

#include "client/reads/aggregate.h"

namespace ndb::handler {
namespace {

constexpr std::uint64_t kShadowedRowsMin = 16;  // fewer are not worth remembering

// Leaves the rows behind this sort key in `range`, and returns the others.
client::RangeOptions cut_off_front(client::RangeOptions& range, const std::string& last) {
  client::RangeOptions front = range;
  client::RangeOptions& lower = range.descending ? range : front;
  client::RangeOptions& upper = range.descending ? front : range;
  lower.last = upper.first = last;
  lower.behind_last = upper.behind_first = !range.descending;
  return front;
}

Result<bool> has_row_count(const CommittedRows& rows, const client::Table& table, client::AggregateOptions options,
                           std::uint64_t expected) {
  options.aggregates = {{client::Function::count_rows}};
  const auto start = [&](client::ScanOptions scan) {
    scan.uses_directory = false;
    return rows.scan(table, scan);
  };
  const auto groups = client::Aggregates::compute(table, options, start);
  if (groups.error() == Error::value_out_of_range) return false;  // the nodes cannot decide the filter
  if (!groups) return groups.failure();
  return groups->count(0, 0) == expected;
}

}  // namespace

ShadowedPrefix::ShadowedPrefix(OwnRows& changed, const client::ScanOptions& scan, client::Lock lock, bool is_stable)
    : known_(changed.shadowed_prefixes()), lock_(lock), is_stable_(is_stable) {
  const client::RangeOptions& range = scan.range.value();
  Writer description;
  description.u64(range.index);
  description.put(lock);
  for (const bool flag : {is_stable, range.behind_first, range.behind_last, range.descending}) description.put(flag);
  for (const std::string* bytes : {&range.first, &range.last, &scan.filter}) description.bytes32(*bytes);
  description_ = description.view();
}

Failure ShadowedPrefix::skip(const CommittedRows& rows, const client::Table& table, client::ScanOptions* scan) {
  NDB_CHECK(rows_ == 0);
  const auto found = known_->find(description_);
  if (found == known_->end()) return {};
  const OwnRows::Prefix& prefix = found->second;
  client::RangeOptions rest = scan->range.value();
  const client::RangeOptions front = cut_off_front(rest, prefix.last);
  if (!is_stable_) {
    const Result<bool> is_intact = has_row_count(rows, table, {.filter = scan->filter, .range = front}, prefix.rows);
    if (!is_intact) return is_intact.failure();
    if (!*is_intact) {
      known_->erase(found);
      return {};
    }
  }
  rows_ = prefix.rows;
  scan->range = std::move(rest);
  return {};
}

void ShadowedPrefix::extend(const store::SortOrder& order, Bytes image) {
  if (++rows_ < kShadowedRowsMin) return;
  store::SortBuffer buffer;
  OwnRows::Prefix& prefix = (*known_)[description_];
  prefix.last = order.sort_key(image, buffer);
  prefix.rows = rows_;
}

}  // namespace ndb::handler
