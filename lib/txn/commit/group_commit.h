// When a worker asks for the end of an epoch on behalf of durable commits. A round costs the same however many commits
// share it, and the sessions that it has just answered usually come back with more. So the worker waits a moment for
// them. A lone session never waits.
#pragma once
#include <algorithm>

#include "base/ids.h"

namespace ndb::txn {

class GroupCommit {
 public:
  // A durable epoch has ended the wait of `answered` of the `waiting` commits.
  void note_answers(Time now, std::size_t waiting, std::size_t answered) {
    expected_ = waiting - waiting / 8;
    until_ = now + std::min(kForOneSession * static_cast<Time>(answered), kLongest);
  }
  // A request during a round would start the next one at once. But that round may fail.
  void note_round(Time now, Epoch closing) {
    closing_ = closing;
    round_ends_ = now + kUsualRound;
  }
  Time due(std::size_t waiting, Epoch durable) const {
    if (closing_ > durable) return round_ends_;
    return waiting >= expected_ ? 0 : until_;
  }

 private:
  static constexpr Time kForOneSession = 250 * kMicrosecond, kLongest = 3 * kMillisecond,
                        kUsualRound = 10 * kMillisecond;

  std::size_t expected_ = 0;
  Time until_ = 0, round_ends_ = 0;
  Epoch closing_ = 0;
};

}  // namespace ndb::txn
