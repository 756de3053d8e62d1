// A worker's part in closing an epoch: for the leader (control/epochs.h), or for its peers (peer_rounds.h).
#pragma once
#include "txn/worker.h"

namespace ndb::node {

class EpochSteps {
 public:
  using Round = txn::Persistence::Round;
  EpochSteps(txn::Worker& worker, Round round) : worker_(worker), round_(round) {}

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
  const Round round_;
  wire::EpochStep step_ = wire::EpochStep::enter;
  Epoch epoch_ = 0;
  std::uint64_t time_ms_ = 0, number_ = 0, done_ = 0;
  bool has_begun_ = false, is_visible_ = false;
  bool sits_out_ = true;  // of this round, during which it has lacked rows
};

}  // namespace ndb::node
