// The workers of a data node take their pages from one DataMemory, so a table can fill it whichever workers hold it.
//
// Each worker claims a little more than it uses, a batch at a time, and adds its claim to one counter. Between
// two claims, a worker compares its use with limits of its own.
#pragma once
#include <array>
#include <atomic>
#include <cstdint>
#include <memory>

#include "meta/tablespaces.h"

namespace ndb::txn {

struct NodeMemory {
  explicit NodeMemory(std::uint32_t count) : workers(count) {}
  const std::uint32_t workers;
  std::atomic<std::uint64_t> claimed = 0;
  std::atomic<std::uint64_t> needed = 0;  // by the workers that have fetched their rows
  // They share their tablespaces, too. The bytes of live rows in each, in the order of the catalog.
  std::array<std::atomic<std::uint64_t>, meta::kTablespacesMax + 1> on_disk{};
};

// One worker's part in it. All numbers are bytes, and `used` is what this worker uses or has promised.
class MemoryClaim {
 public:
  explicit MemoryClaim(std::shared_ptr<NodeMemory> node) : node_(std::move(node)) {}  // null: the only worker

  void set_share(std::uint64_t bytes);  // DataMemory divided by the number of workers
  std::uint64_t share() const { return share_; }
  std::uint64_t total() const { return total_; }
  bool is_shared() const { return node_ != nullptr; }
  NodeMemory* shared() const { return node_.get(); }

  // Adjusts the claim to `used`, and learns what the others have claimed.
  void renew(std::uint64_t used);
  bool covers(std::uint64_t used) const { return used < covered_; }  // then it is also below for_rows()

  // How much this worker may use beside the others' claims:
  std::uint64_t for_rows() const { return for_rows_; }        // before it refuses new rows
  std::uint64_t for_indexes() const { return for_indexes_; }  // before it refuses entries of ordered indexes
  std::uint64_t left() const { return left_; }                // before the node exceeds DataMemory
  std::uint64_t at_most() const { return at_most_; }          // for what other primaries have accepted
  bool is_short(std::uint64_t used) const;                    // less than an eighth is free

  // This worker has fetched its rows. False: with those of the workers before it, they exceed DataMemory.
  bool admit(std::uint64_t needed);

 private:
  void set_limits();

  std::shared_ptr<NodeMemory> node_;
  std::uint64_t share_ = 0, total_ = 0, batch_ = 1;
  std::uint64_t claimed_ = 0, needed_ = 0;  // its parts of the node's counters
  std::uint64_t others_ = 0;
  std::uint64_t covered_ = 0, for_rows_ = 0, for_indexes_ = 0, left_ = 0, at_most_ = 0;
};

}  // namespace ndb::txn
