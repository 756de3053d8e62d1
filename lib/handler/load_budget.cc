#include "handler/load_budget.h"

namespace ndb::handler {

bool LoadBudget::must_commit(const Footprint& written, bool ends_batch) {
  if (is_in_parts_ && ends_batch) return true;
  if (written.rows < next_decision_.rows && written.bytes < next_decision_.bytes) return false;
  const Footprint after_step{written.rows + kStep.rows, written.bytes + kStep.bytes};
  is_in_parts_ = is_in_parts_ || !fits(after_step);
  next_decision_ = is_in_parts_ ? kStep : after_step;
  return is_in_parts_;
}

// Until the commit, a primary holds a large transaction's changes twice beside the rows, and its backup holds them once
// and has yet to store the rows (txn::Operations::charge).
bool LoadBudget::fits(const Footprint& written) const {
  constexpr std::uint64_t kChangeBytes = 24;     // of a row, beside its image
  constexpr std::uint64_t kLockBytes = 96;       // in a data node
  constexpr std::uint64_t kOwnRowBytes = 250;    // in the client, beside the image
  constexpr std::uint64_t kCopiesInCluster = 3;  // for each replica, at most
  if (!memory_) return false;
  const std::uint64_t changes = written.bytes + written.rows * kChangeBytes;
  if (changes <= limits::kRedoUnderWayMax && written.rows <= limits::kRowLocksMax) return true;  // it is not charged
  if (changes > limits::kChargedChangesMax || written.rows > limits::kChargedLocksMax) return false;
  const Memory memory = memory_();
  if (written.bytes + written.rows * kOwnRowBytes > memory.for_client) return false;
  return kCopiesInCluster * changes + written.rows * kLockBytes <= memory.free_in_cluster;
}

}  // namespace ndb::handler
