#include "node/epoch_steps.h"

namespace ndb::node {

void EpochSteps::begin(std::uint64_t number, wire::EpochStep step, Epoch epoch, std::uint64_t time_ms) {
  number_ = number;
  step_ = step;
  epoch_ = epoch;
  time_ms_ = time_ms;
  has_begun_ = is_visible_ = false;
  if (step == wire::EpochStep::flush && round_ == Round::of_peers) worker_.note_visible(epoch);
  if (step != wire::EpochStep::enter) return;
  sits_out_ = false;
  if (round_ == Round::of_leader) worker_.clients().note_round(epoch);
}

// A joining worker has no primaries, so the round loses nothing if it sits out. It always asks for the second trip,
// which then follows the last of its fills.
void EpochSteps::advance(bool is_joining) {
  if (is_joining && (!worker_.filled() || worker_.persistence().filled_epoch() > epoch_)) sits_out_ = true;
  if (is_joining && (sits_out_ || step_ != wire::EpochStep::flush)) {
    done_ = number_;
    return;
  }
  const bool is_done = step_ == wire::EpochStep::enter ? enter() : step_ == wire::EpochStep::flush ? flush() : show();
  if (!is_done) return;
  done_ = number_;
  if (round_ == Round::of_peers && step_ == wire::EpochStep::enter) worker_.clients().join_peer_round(epoch_);
}

bool EpochSteps::enter() {
  if (worker_.persistence().filled_epoch() > epoch_ || !worker_.coordinator().decided_upto(epoch_)) return false;
  if (worker_.coordinator().had_late_decision(epoch_)) return true;
  is_visible_ = show();
  return is_visible_;
}

bool EpochSteps::show() {
  if (!std::exchange(has_begun_, true)) worker_.replication().mark_epoch();
  return worker_.replication().marks_visible();
}

bool EpochSteps::flush() {
  txn::Persistence& log = worker_.persistence();
  if (!std::exchange(has_begun_, true)) log.flush_epoch(epoch_, time_ms_, round_);
  return (round_ == Round::of_peers ? log.flushed_for_peers() : log.flushed_epoch()) >= epoch_;
}

}  // namespace ndb::node
