#include "txn/node_memory.h"

#include <algorithm>
#include <utility>

#include "env/limits.h"

namespace ndb::txn {

namespace {
constexpr std::uint64_t kOverdraft = 2;
// A worker holds up to two batches that it does not use, so the others lack at most 1/256 of DataMemory.
constexpr std::uint64_t kBatchesInShare = 512;
constexpr std::uint64_t kClaimBatchMax = std::uint64_t{2} << 20;

// Replaces a worker's part of a counter, and returns the sum.
std::uint64_t replace_part(std::atomic<std::uint64_t>& sum, std::uint64_t* part, std::uint64_t bytes) {
  const std::uint64_t more = bytes - std::exchange(*part, bytes);  // wraps if it is less
  return sum.fetch_add(more, std::memory_order_relaxed) + more;
}
}  // namespace

void MemoryClaim::set_share(std::uint64_t bytes) {
  share_ = std::min(bytes, limits::kWorkerBytesMax);
  total_ = share_ * (node_ ? node_->workers : 1);
  batch_ = std::clamp<std::uint64_t>(share_ / kBatchesInShare, 1, kClaimBatchMax);
  set_limits();
}

void MemoryClaim::set_limits() {
  const auto own = [&](auto limit_of) {
    return std::min(limit_of(total_) - std::min(limit_of(total_), others_), limit_of(limits::kWorkerBytesMax));
  };
  for_rows_ = own(limits::bytes_for_rows);
  for_indexes_ = own([](std::uint64_t bytes) { return bytes - bytes / 100; });
  left_ = own([](std::uint64_t bytes) { return bytes; });
  at_most_ = own([](std::uint64_t bytes) { return kOverdraft * bytes; });
  covered_ = node_ ? std::min(claimed_, for_rows_) : for_rows_;
}

void MemoryClaim::renew(std::uint64_t used) {
  if (!node_) return;
  if (used < needed_) replace_part(node_->needed, &needed_, used);
  const bool suits = used < claimed_ && claimed_ - used <= 2 * batch_;
  const std::uint64_t all =
      suits ? node_->claimed.load(std::memory_order_relaxed) : replace_part(node_->claimed, &claimed_, used + batch_);
  if (std::exchange(others_, all - claimed_) != all - claimed_ || !suits) set_limits();
}

bool MemoryClaim::is_short(std::uint64_t used) const {
  return used + others_ >= total_ / 8 * 7 || used >= limits::kWorkerBytesMax / 8 * 7;
}

bool MemoryClaim::admit(std::uint64_t needed) {
  return (node_ ? replace_part(node_->needed, &needed_, needed) : needed) <= total_;
}

}  // namespace ndb::txn
