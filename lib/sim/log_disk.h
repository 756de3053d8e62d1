// The disk under one member of the metadata log: delays a MemoryLogStore's orders, reports them to the process, and
// decides at a crash which of the unreported ones had reached the disk.
#pragma once
#include <utility>

#include "base/prng.h"
#include "sim/memory_log_store.h"
#include "sim/world.h"

namespace ndb::sim {

class LogDisk {
 public:
  LogDisk(World& world, std::uint64_t seed) : world_(world), prng_(seed) {}
  MemoryLogStore& store() { return *store_; }
  // The process that the store belongs to, before its first start. Call stepped() after each of its steps.
  void attach(ProcessId p) { process_ = p; }
  void stepped() {
    if (hung_ && promise() != promised_) block();
    if (busy_ || hung_ || store_->pending() == 0) return;
    busy_ = true;
    world_.after(world_.draw_store_delay(process_) + slowness_,
                 [this, start_number = world_.start_number(process_), round = round_] {
                   if (round != round_) return;
                   busy_ = false;
                   MemoryLogStore::Completion c;
                   if (!store_->complete(&c)) return;
                   world_.stored_now(process_, start_number, c.tag, c.status);
                   if (round == round_) stepped();
                 });
  }
  // While it hangs, the disk completes nothing, and a process that stores a term or a vote waits for it.
  void set_hung(bool hung) {
    if (std::exchange(hung_, hung) == hung) return;
    promised_ = promise();
    if (hung) return;
    stepped();
    if (std::exchange(blocks_, false)) world_.resume(process_);
  }
  void set_slowness(Time more) { slowness_ = more; }  // for each request
  // The process died: any number of the first orders survive.
  void crashed() {
    round_++;
    busy_ = false;
    store_->crash(prng_.below(store_->pending() + 1));
  }
  void wipe() {  // the files are gone
    crashed();
    store_ = std::make_unique<MemoryLogStore>();
  }
  void set_aside() {  // as `ndb-mgmd --initial` does
    crashed();
    set_aside_ = std::exchange(store_, std::make_unique<MemoryLogStore>());
  }
  void put_back() {  // REQUIRES: set_aside()
    crashed();
    store_ = std::move(set_aside_);
  }

 private:
  std::pair<std::uint64_t, std::uint64_t> promise() const { return {store_->durable().term, store_->durable().vote}; }
  void block() {
    blocks_ = true;
    world_.pause(process_);
  }

  World& world_;
  Prng prng_;
  std::unique_ptr<MemoryLogStore> store_ = std::make_unique<MemoryLogStore>();
  std::unique_ptr<MemoryLogStore> set_aside_;
  ProcessId process_ = 0;
  bool busy_ = false;
  Time slowness_ = 0;
  bool hung_ = false, blocks_ = false;
  std::pair<std::uint64_t, std::uint64_t> promised_;  // when it began to hang
  std::uint64_t round_ = 0;
};

}  // namespace ndb::sim
