// A worker's part in closing an epoch (control/epochs.h).
#pragma once
#include "txn/worker.h"

namespace ndb::node {

class EpochSteps {
 public:
  explicit EpochSteps(txn::Worker& worker) : worker_(worker) {}

  void begin(std::uint64_t number, wire::EpochStep step, Epoch epoch, std::uint64_t time_ms);
  bool is_open() const { return number_ != done_; }
  bool flushes() const { return is_open() && step_ == wire::EpochStep::flush; }
  void advance(bool is_joining);                   // REQUIRES: is_open(), and the roles are settled
  std::uint64_t done() const { return done_; }     // the number of the last complete step
  bool is_visible() const { return is_visible_; }  // wire::EpochReport::is_visible

 private:
  bool enter();
  bool show();
  bool flush();

  txn::Worker& worker_;
  wire::EpochStep step_ = wire::EpochStep::enter;
  Epoch epoch_ = 0;
  std::uint64_t time_ms_ = 0, number_ = 0, done_ = 0;
  bool has_begun_ = false, is_visible_ = false;
  bool sits_out_ = true;  // of this round, during which it has lacked rows
};

}  // namespace ndb::node
