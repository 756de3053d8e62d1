#include "handler/lookup_cache.h"

#include <algorithm>
#include <utility>

#include "handler/table_copy.h"
#include "wire/lookup.h"

namespace ndb::handler {

namespace {

constexpr std::size_t kBatchKeysMin = 4, kBatchKeysMax = wire::kLookupKeysMax, kBatchGrowth = 4;
constexpr std::size_t kBatchBytes = 4u << 20;
constexpr std::size_t kCachedBytesMax = 64u << 20;
constexpr std::size_t kEntryBytes = 100;  // beside its rows
constexpr std::size_t kFirstPause = 16, kLongestPause = 4096;

// What fetching it has cost, in rows of a scan.
std::size_t cost_of(const LookupCache::Rows& rows) {
  constexpr std::size_t kRowBytes = 64;
  return TableCopy::kRowsPerKey + (rows ? rows->size() / kRowBytes : wire::kLookupRowsMax);
}

}  // namespace

const LookupCache::Rows* LookupCache::find(Bytes key) const {
  const std::uint32_t n = keys_.find(key);
  return n < entries_.size() ? &entries_[n].rows : nullptr;
}

const LookupCache::Rows* LookupCache::use(Bytes key) {
  const std::uint32_t n = keys_.find(key);
  if (n >= entries_.size()) return nullptr;
  Entry& e = entries_[n];
  if (e.rows && std::exchange(e.awaited, false) && n >= first_) {
    saved_ += TableCopy::kRowsPerLookup;
    lost_ -= cost_of(e.rows);
  }
  return &e.rows;
}

std::size_t LookupCache::begin_batch() {
  if (const std::size_t keys = entries_.size() - first_; keys > 0) {
    const std::size_t fitting = kBatchBytes * keys / batch_bytes_;
    const bool pays = saved_ >= lost_;
    if (!pays && batch_ == kBatchKeysMin)
      pause_ = next_pause_ = std::clamp(2 * next_pause_, kFirstPause, kLongestPause);
    batch_ = pays ? batch_ * kBatchGrowth : batch_ / kBatchGrowth;
    batch_ = std::clamp(std::min(batch_, fitting), kBatchKeysMin, kBatchKeysMax);
  }
  if (bytes_ > kCachedBytesMax) {
    keys_ = {};
    entries_.clear();
    bytes_ = 0;
  }
  first_ = keys_.size();
  saved_ = lost_ = batch_bytes_ = 0;
  if (pause_ == 0) return batch_;
  pause_--;
  return 0;
}

bool LookupCache::add(Bytes key) {
  const std::uint32_t before = keys_.size();
  return keys_.add(key) == before;
}

Failure LookupCache::fetch(const CommittedRows& rows) {
  return fetch([&](std::span<const std::string> keys) { return rows.look_up(lookups_, keys); });
}

Failure LookupCache::fetch(const Find& find) {
  std::vector<std::string> keys;
  for (std::uint32_t n = first_; n < keys_.size(); n++) keys.emplace_back(keys_.key(n));
  Result<std::vector<Rows>> found = find(keys);
  for (std::size_t i = 0; i < keys.size(); i++) {
    const Entry& e = entries_.emplace_back(Entry{found ? std::move((*found)[i]) : Rows(), true});
    lost_ += cost_of(e.rows);
    batch_bytes_ += kEntryBytes + keys[i].size() + (e.rows ? e.rows->size() : 0);
  }
  bytes_ += batch_bytes_;
  return found.failure();
}

}  // namespace ndb::handler
