#include "handler/prefetcher.h"

#include <algorithm>

#include "handler/locked_lookups.h"
#include "handler/table_copy.h"

namespace ndb::handler {

Prefetcher::Prefetcher(Transaction& x, const client::Table& table, Options options)
    : x_(x),
      table_(table),
      options_(std::move(options)),
      cache_({x.cluster(), table, options_.access}, options_.first_batch),
      may_copy_(options_.order != nullptr && options_.locking.lock == client::Lock::none) {}

Prefetcher::Rows Prefetcher::known(Bytes key) const {
  const LookupCache::Rows* rows = cache_.find(key);
  return rows != nullptr ? Rows(*rows) : std::nullopt;
}

Result<Prefetcher::Rows> Prefetcher::rows_of(Bytes key, const NextKeys& next) {
  constexpr std::size_t kSeenForNewKey = 8;  // most of the next keys may be known
  if (const LookupCache::Rows* rows = cache_.use(key)) return Rows(*rows);
  const std::size_t wanted = cache_.begin_batch();
  if (wanted == 0) return Rows();
  std::size_t seen = 0, added = 1;
  next([&](Bytes other) {
    if (seen++ == 0) cache_.add(key);
    added += cache_.add(other) ? 1u : 0u;
    return added < wanted && seen < kSeenForNewKey * wanted;
  });
  if (seen == 0) return Rows();
  if (Failure f = fetch_batch(client::Wait::refuse)) return f;
  return Rows(*cache_.use(key));
}

Failure Prefetcher::fetch(std::span<const std::string> keys) {
  cache_.begin_batch();
  const auto fresh = std::ranges::count_if(keys, [&](const std::string& key) { return cache_.add(key); });
  return fresh == 0 ? Failure{} : fetch_batch(options_.locking.wait);
}

Failure Prefetcher::fetch_batch(client::Wait wait) {
  Locking locking = options_.locking;
  locking.wait = wait;
  batches_++;
  return cache_.fetch([&](std::span<const std::string> keys) {
    note_request();
    note_rows(static_cast<double>(keys.size() * TableCopy::kRowsPerKey));
    auto found = locking.lock == client::Lock::none ? x_.read_view().committed().look_up(lookups(), keys)
                                                    : lock_and_look_up(x_, table_, lookups(), keys, locking);
    if (!found) return found;
    for (LookupCache::Rows& rows : *found) {
      if (rows && Reader(*rows).u32() + sizeof(std::uint32_t) < rows->size()) sort(*rows);
    }
    return found;
  });
}

void Prefetcher::sort(std::string& rows) const {
  Writer keys;
  std::vector<std::pair<Bytes, Bytes>> sorted;
  store::SortBuffer buffer;
  for (Reader r(rows); r.left() > 0;)
    keys.bytes32(options_.order->sort_key(sorted.emplace_back(Bytes(), r.bytes32()).second, buffer));
  Reader in(keys.view());
  for (auto& row : sorted) row.first = in.bytes32();
  std::ranges::sort(sorted, {}, &std::pair<Bytes, Bytes>::first);
  keys.clear();
  for (const auto& row : sorted) keys.bytes32(row.second);
  rows = keys.view();
}

void Prefetcher::note_request() { note_rows(TableCopy::kRowsPerLookup); }

// An estimate of the keys can be far off, so it counts only when the look-ups have cost a part of the scan.
Failure Prefetcher::copy_if_cheaper() {
  constexpr double kReadsFirst = 3, kShareIfExpected = 16;
  const double scan = options_.table_rows;
  const bool is_expected = options_.expected_keys * TableCopy::kRowsPerKey * 2 >= scan;
  if (!may_copy_ || spent_ < kReadsFirst * TableCopy::kRowsPerLookup + (is_expected ? scan / kShareIfExpected : scan))
    return {};
  may_copy_ = false;
  if (scan * table_.shape().image_bytes_min() > IndexCopy::kBytesOfAllMax) return {};
  client::ScanOptions all{.filter = options_.access.filter, .columns = options_.access.columns};
  all.range = {options_.order->id(), {}, {}, false, true, false, UINT16_MAX};
  Result<client::Scan> rows = x_.read_view().committed().scan(table_, all);
  auto copy = std::make_unique<IndexCopy>(*options_.order);
  const Result<bool> fits = rows ? copy->fill(*rows, x_.interrupted) : rows.failure();
  if (fits && *fits) copy_ = std::move(copy);
  return fits.failure();
}

}  // namespace ndb::handler
