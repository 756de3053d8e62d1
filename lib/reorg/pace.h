// How fast a mover works, so that clients notice as little as was asked for (meta::Pace):
//
//   no client is active    large steps, several batches in flight, no pause
//   clients are few        large steps, each as soon as the last one is answered
//   clients are many       small steps, one batch in flight, and a pause after each step that grows with their load
//    .. with a max_p99     the pause doubles as long as the 99th percentile of what clients wait for is above it, and
//                          shrinks while it is clearly below; it never exceeds kPauseMax, so the job always ends
//   with a rate            the job's movers share the rows of a second
//   paused                 nothing is copied or removed
//
// What clients wait for is measured where their requests are served (txn::WorkerCounters): here, and at the workers
// that receive the rows, which say so in their answers (MoveMessage::busy).
#pragma once
#include <algorithm>

#include "meta/catalog.h"
#include "reorg/row_access.h"

namespace ndb::reorg {

class Pace {
 public:
  static constexpr Time kPause = 350 * kMicrosecond;  // between two steps while clients keep the worker busy
  static constexpr Time kPauseMin = 50 * kMicrosecond;
  static constexpr Time kPauseMax = 100 * kMillisecond;

  Pace() = default;
  // `served`: ClientLoad::served() so far, which does not count. Clients count as active for `memory` after a request.
  Pace(std::uint64_t served, Time memory) : memory_(memory), served_(served), traffic_at_(-memory) {}

  // `movers`: how many share the rate.
  void set(const meta::Pace& wanted, std::uint32_t movers);
  const meta::Pace& wanted() const { return wanted_; }

  // At the beginning of each pump(): notices clients. `working`: a job moves rows from here or to here.
  void look(Time now, const ClientLoad& load, bool working);
  bool beside_clients() const { return now_ - traffic_at_ < memory_; }
  bool has_met_clients() const { return has_met_clients_; }  // since it began to work
  bool has_idle_time() const;  // the clients leave most of the worker's time, and get the latency that was asked for

  // How many rows the next step may examine.
  std::size_t rows(std::size_t alone, std::size_t beside) const;
  // When it may begin; kNever: not before the pace changes.
  Time due() const;
  void began();  // a step
  // In place of began(), for a step that involves several nodes. The busier they are, the longer the pause is.
  void ended(Time took) { step_due_ = now_ + std::clamp(4 * took, pause_, std::max(pause_, kPauseAfterSlowStep)); }
  void moved(std::uint32_t n);  // rows, in it

  // The 99th percentile here, lately: the number of its bucket (base/histogram.h) + 1; 0 = there are no clients.
  std::uint8_t busy() const { return busy_; }
  void receiver_is(std::uint8_t busy) { receivers_ = std::max(receivers_, busy); }

 private:
  void judge(Time p99);
  std::uint64_t operations_per_s() const;

  static constexpr Time kPauseAfterSlowStep = 5 * kMillisecond;
  static constexpr Time kTrafficFresh = 100 * kMillisecond;
  static constexpr Time kJudgeEvery = 100 * kMillisecond;
  static constexpr std::uint64_t kRequestsMin = 200;  // for a percentile; fewer are judged after a second
  Time memory_ = kTrafficFresh;
  meta::Pace wanted_;
  std::uint32_t movers_ = 1;
  Time now_ = 0;
  std::uint64_t served_ = 0;          // operations of clients, as of the last look()
  Time traffic_at_ = -kTrafficFresh;  // when that number last grew
  bool has_met_clients_ = false;
  Time counted_at_ = 0;
  std::uint64_t counted_ = 0, counted_per_s_ = 0;  // served_ at that time, and its rate in the period before
  Time pause_ = kPause;
  Time step_due_ = 0, rate_due_ = 0;
  Time judged_at_ = 0;
  Histogram judged_;            // of all requests until then
  std::uint8_t busy_ = 0;       // here
  std::uint8_t receivers_ = 0;  // the busiest one since the last judgement
};

}  // namespace ndb::reorg
