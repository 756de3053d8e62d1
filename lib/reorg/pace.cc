#include "reorg/pace.h"

#include <bit>

namespace ndb::reorg {

namespace {
constexpr Time kCountEvery = 20 * kMillisecond;
// Operations a second at one worker: up to the first it is mostly idle, and from the second on it pauses in full.
constexpr std::uint64_t kFewOperations = 2500, kManyOperations = 10000;
}  // namespace

void Pace::set(const meta::Pace& wanted, std::uint32_t movers) {
  if (wanted.rows_per_s != wanted_.rows_per_s) rate_due_ = 0;
  if (wanted.max_p99_us == 0) pause_ = kPause;
  wanted_ = wanted;
  movers_ = std::max(movers, 1u);
}

void Pace::look(Time now, const ClientLoad& load, bool working) {
  now_ = now;
  if (const std::uint64_t served = load.served(); served != served_) {
    if (working && judged_at_ == 0) counted_ = served_;
    served_ = served;
    traffic_at_ = now;
  }
  if (!working) {
    judged_at_ = 0;
    return;
  }
  if (judged_at_ == 0) {
    if (traffic_at_ != now) counted_ = served_;
    counted_at_ = now;
    counted_per_s_ = 0;
    has_met_clients_ = false;
  }
  if (traffic_at_ == now) has_met_clients_ = true;
  if (now - counted_at_ >= kCountEvery) {
    counted_per_s_ = (served_ - counted_) * kSecond / static_cast<std::uint64_t>(now - counted_at_);
    counted_ = served_;
    counted_at_ = now;
  }
  if (judged_at_ != 0 && now - judged_at_ < kJudgeEvery) return;
  const Histogram all = load.service_times();
  if (judged_at_ == 0) {  // what clients waited for before the job does not count
    judged_ = all;
    judged_at_ = now;
    busy_ = 0;
    return;
  }
  const Histogram lately = all.since(judged_);
  if (lately.total() < kRequestsMin && now - judged_at_ < kSecond) return;
  judged_ = all;
  judged_at_ = now;
  const Time p99 = lately.enough_for(0.99);
  busy_ = lately.total() == 0
              ? std::uint8_t{0}
              : static_cast<std::uint8_t>(std::bit_width(static_cast<std::uint64_t>(p99 / kMicrosecond)) + 1);
  const Time theirs = receivers_ < 2 ? 0 : Histogram::end_of(receivers_ - 2u);  // the beginning of that bucket
  receivers_ = 0;
  judge(std::max(p99, theirs));
}

void Pace::judge(Time p99) {
  const Time most = wanted_.max_p99_us * kMicrosecond;
  if (most == 0) return;
  if (p99 > most) {
    pause_ = std::min(pause_ * 2, kPauseMax);
  } else if (p99 < most / 2) {
    pause_ = std::max(pause_ * 3 / 4, kPauseMin);
  } else if (p99 < most * 4 / 5) {
    pause_ = std::max(pause_ * 9 / 10, kPauseMin);
  }
}

std::size_t Pace::rows(std::size_t alone, std::size_t beside) const {
  std::size_t n = beside_clients() ? beside : alone;
  if (beside_clients() && pause_ > 10 * kPause) n /= 4;  // shorter steps hold fewer locks
  if (wanted_.rows_per_s == 0) return n;
  const std::uint64_t twentieth = wanted_.rows_per_s / movers_ / 20;
  return std::min<std::size_t>(n, std::max<std::uint64_t>(twentieth, 1));
}

Time Pace::due() const {
  if (wanted_.paused) return kNever;
  return std::max(beside_clients() ? step_due_ : 0, wanted_.rows_per_s != 0 ? rate_due_ : 0);
}

// A burst counts at once, and a lull only at the end of its period.
std::uint64_t Pace::operations_per_s() const {
  return std::max(counted_per_s_, (served_ - counted_) * (kSecond / kCountEvery));
}

bool Pace::has_idle_time() const { return pause_ <= kPause && operations_per_s() <= kFewOperations; }

void Pace::began() {
  step_due_ = now_;
  if (has_idle_time()) return;
  const std::uint64_t load = pause_ > kPause ? kManyOperations : std::min(operations_per_s(), kManyOperations);
  step_due_ += pause_ * static_cast<Time>(load) / Time{kManyOperations};
}

void Pace::moved(std::uint32_t n) {
  if (wanted_.rows_per_s == 0) return;
  rate_due_ = std::max(rate_due_, now_) + static_cast<Time>(std::uint64_t{n} * kSecond * movers_ / wanted_.rows_per_s);
}

}  // namespace ndb::reorg
