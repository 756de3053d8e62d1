// Exclusive access to a connection's block of AUTO_INCREMENT numbers for one table.
//
// No thread holds the mutex while it waits for the cluster. So a slow refill delays no other table, and the threads
// that need its numbers can be interrupted.
#pragma once
#include "client/core.h"

namespace ndb::client::detail {

class BlockLock {
 public:
  BlockLock(Core& core, TableId side) : core_(core), lock_(core.numbers_mutex), block_(core.numbers[side]) {}

  NumberBlock& block() const { return block_; }
  Failure await_refill(Cluster& cluster);  // of another thread; it ends like a wait for a row lock

  // Runs a request without the mutex. REQUIRES: await_refill() has succeeded.
  template <class Request>
  auto refill(const Request& request) {
    const Refill under_way(*this);
    return request();
  }

 private:
  class Refill {
   public:
    explicit Refill(BlockLock& owner);
    ~Refill();
    Refill(const Refill&) = delete;
    Refill& operator=(const Refill&) = delete;

   private:
    BlockLock& owner_;
  };

  Core& core_;
  std::unique_lock<std::mutex> lock_;
  NumberBlock& block_;
};

}  // namespace ndb::client::detail
