#include "node/disk_watch.h"

#include <algorithm>

#include "base/probe.h"

namespace ndb::node {

namespace {
constexpr Time kTimeToFailOver = 2 * kSecond;
}  // namespace

void DiskWatch::look(Epoch closing, bool leased) {
  disk_ = context_.plane.store_stall();
  flushes_.resize(2 * context_.workers.size());  // of each worker's redo log, and of its data files
  for (std::size_t i = 0; i < flushes_.size(); i++) {
    const Status& s = context_.workers[i / 2].status;
    flushes_[i].look(context_.now, i % 2 == 0 ? s.flush_awaited : s.data_files_stall);
    disk_ = std::max(disk_, flushes_[i].lasted());
  }
  if (context_.options.disks.empty()) return;  // it promises no durability
  const Epoch durable = context_.catalog->durable_epoch;
  // Without a lease, the node acknowledges nothing.
  epoch_.look(context_.now, context_.in_sync() && closing > durable ? durable + 1 : 0, leased);
  refuses_ = std::max(disk_, epoch_.lasted()) - kTimeToFailOver >= timeout_;
  if (refuses_) NDB_PROBE("node.refuses_writes");
}

}  // namespace ndb::node
