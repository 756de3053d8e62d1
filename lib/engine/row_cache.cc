#include "engine/row_cache.h"

#include <algorithm>
#include <bit>
#include <new>

#include "base/check.h"
#include "base/work.h"

namespace ndb::store {

namespace {
constexpr std::uint64_t kCachedBytesPerBucket = 512, kCacheBucketsMin = 1024;
constexpr std::uint64_t kEvictionsAtOnce = 2048;
constexpr std::uint64_t kBulkShare = 8;  // of the budget: rows of scans have that much, and what the others leave

std::uint64_t cached_bytes(const CachedRow& row) { return sizeof row + row.at.bytes; }
}  // namespace

// ---- Pins

Pins& Pins::operator=(Pins&& other) noexcept {
  clear();
  rows_.swap(other.rows_);
  std::swap(arrived_, other.arrived_);
  std::swap(error_, other.error_);
  return *this;
}

void Pins::clear() {
  for (CachedRow* row : rows_) row->pins--;
  rows_.clear();
  arrived_ = 0;
  error_ = Error::ok;
}

bool Pins::waiting() {
  while (arrived_ < rows_.size() && rows_[arrived_]->state >= CachedRow::State::ready) arrived_++;
  return arrived_ < rows_.size();
}

Error Pins::failure() const {
  const auto lost = [](const CachedRow* row) { return row->state == CachedRow::State::lost; };
  return std::ranges::any_of(rows_, lost) ? Error::row_damaged : error_;
}

// ---- RowCache

void RowCache::Queue::push(CachedRow& row) {
  row.older = std::exchange(newest, &row);
  row.newer = nullptr;
  (row.older != nullptr ? row.older->newer : oldest) = &row;
  bytes += cached_bytes(row);
  rows++;
}

void RowCache::Queue::remove(CachedRow& row) {
  (row.older != nullptr ? row.older->newer : oldest) = row.newer;
  (row.newer != nullptr ? row.newer->older : newest) = row.older;
  bytes -= cached_bytes(row);
  rows--;
}

RowCache::~RowCache() {
  for (const Queue* queue : {&by_key_, &in_bulk_}) {
    for (CachedRow* row = queue->oldest; row != nullptr;) ::operator delete(std::exchange(row, row->newer));
  }
}

void RowCache::set_budget(std::uint64_t bytes) {
  NDB_CHECK(buckets_ == nullptr);
  budget_bytes_ = bytes;
  mask_ = std::bit_ceil(std::max(bytes / kCachedBytesPerBucket, kCacheBucketsMin)) - 1;
  buckets_.reset(static_cast<CachedRow**>(std::calloc(mask_ + 1, sizeof(void*))));  // untouched pages cost nothing
  NDB_CHECK(buckets_ != nullptr);
}

CachedRow* RowCache::find(const Locator& at) const {
  CachedRow* row = bucket_of(at);
  while (row != nullptr && row->at != at) row = row->next;
  return row;
}

CachedRow& RowCache::add(const Locator& at, const RowName& name, Demand demand) {
  auto* row = new (::operator new(sizeof(CachedRow) + at.bytes)) CachedRow;
  row->at = at;
  row->name = name;
  row->demand = demand;
  row->next = std::exchange(bucket_of(at), row);
  queue_of(*row).push(*row);
  return *row;
}

void RowCache::use(CachedRow& row, Demand demand) {
  if (demand != Demand::by_key) return;
  row.used = row.served;
  if (row.demand == demand) return;
  in_bulk_.remove(row);
  row.demand = demand;
  by_key_.push(row);
}

void RowCache::erase(CachedRow& row) {
  NDB_CHECK(row.pins == 0);
  CachedRow** link = &bucket_of(row.at);
  while (*link != &row) link = &(*link)->next;
  *link = row.next;
  queue_of(row).remove(row);
  ::operator delete(&row);
}

void RowCache::trim() {
  trim(in_bulk_, std::max(budget_bytes_ / kBulkShare, budget_bytes_ - std::min(by_key_.bytes, budget_bytes_)));
  // Pinned rows of a scan are no reason to evict the others.
  trim(by_key_, budget_bytes_ - std::min(in_bulk_.bytes, budget_bytes_ / kBulkShare));
}

void RowCache::trim(Queue& queue, std::uint64_t keep_bytes) {
  constexpr std::uint64_t kPinnedPassed = 32;
  std::uint64_t pinned = 0;
  for (std::uint64_t n = std::min(2 * queue.rows, kEvictionsAtOnce); n > 0 && queue.bytes > keep_bytes; n--) {
    CachedRow& row = *queue.oldest;
    work::add(1);
    if (row.pins == 0 && !std::exchange(row.used, false)) {
      erase(row);
      continue;
    }
    queue.remove(row);
    queue.push(row);
    if (row.pins != 0 && ++pinned == kPinnedPassed) return;
  }
}

}  // namespace ndb::store
