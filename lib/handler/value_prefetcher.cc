#include "handler/value_prefetcher.h"

#include "store/long_value.h"

namespace ndb::handler {
namespace {
store::LongValue long_value_of(Bytes reference) { return store::LongValue::of(reference).value_or(store::LongValue{}); }
}  // namespace

Failure ValuePrefetcher::fetch(const CommittedRows& rows, Bytes reference, const NextReferences& next) {
  constexpr std::size_t kGrowth = 8;
  const std::size_t most = kGrowth * std::exchange(used_, 0);
  fetched_.clear();
  Values wanted;
  std::uint64_t bytes = 0;
  const auto add = [&](Bytes other) {
    bytes += long_value_of(other).bytes;
    if (bytes > limits::kReadBytesMax) return false;
    wanted.try_emplace(std::string(store::without_head(other)));
    return wanted.size() < most;
  };
  if (add(reference)) next(add);
  if (wanted.size() < 2) return {};

  std::vector<std::string> keys;
  for (auto& [name, parts] : wanted) {
    const store::LongValue value = long_value_of(name);
    parts.resize(value.parts());
    for (std::uint64_t part = 1; part <= value.parts(); part++) keys.push_back(store::side_key(value.id, part));
  }
  auto images = rows.read_keys(table_.side(), keys);
  if (!images || images->size() != keys.size()) return images.failure();
  auto image = images->begin();
  for (auto& [name, parts] : wanted) {
    for (std::string& part : parts) part = std::move(*image++);
  }
  fetched_ = std::move(wanted);
  return {};
}

// False: it lacks a part. The row may be newer than the snapshot of the batch.
bool ValuePrefetcher::take(Bytes reference, std::string* whole) {
  constexpr std::uint16_t kData = 2;
  const auto found = fetched_.find(reference);
  if (found == fetched_.end()) return false;
  for (const std::string& part : found->second) {
    if (part.empty()) return false;
    *whole += table_.side().shape().stored(part, kData);
  }
  store::LongValue seen{long_value_of(reference).id};
  seen.count(*whole);
  return seen.reference() == reference;
}

Failure ValuePrefetcher::read(const CommittedRows& rows, const store::Value& value, const NextReferences& next,
                              std::string* whole) {
  NDB_CHECK(value.reference);
  const Bytes reference = store::without_head(value.bytes);
  whole->clear();
  if (table_.definition().side != 0) {
    whole->reserve(long_value_of(reference).bytes);
    if (!fetched_.contains(reference)) {
      if (Failure failure = fetch(rows, reference, next)) return failure;
    }
    used_++;
    if (take(reference, whole)) return {};
    whole->clear();
  }
  return rows.read_value(table_, value, [&](Bytes piece) { *whole += piece; });
}

}  // namespace ndb::handler
