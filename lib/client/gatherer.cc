#include "client/gatherer.h"

#include <algorithm>

namespace ndb::client {

namespace {
constexpr std::size_t kGatheredBytesMax = 16u << 10;
constexpr int kSlowAnswersMax = 8;
}  // namespace

Time Gatherer::due(std::uint32_t open) const {
  const bool busy = awaits_ && slow_answers_ > 1;
  const bool small = count_ < kEnough && gathered_.size() < kGatheredBytesMax;
  return busy && small && open >= kDeepPipeline ? released_at_ + kPatience : 0;
}

void Gatherer::release(Time now, Writer& link) {
  link.raw(gathered_.view());
  if (gathered_.capacity() > 4 * kGatheredBytesMax) gathered_ = Writer();
  gathered_.clear();
  count_ = 0;
  awaited_ = last_;
  awaits_ = true;
  released_at_ = now;
}

void Gatherer::frame_answered(Time now) {
  const Time took = now - released_at_;
  Time& fastest = fastest_.at(awaited_.writes ? 1 : 0);
  fastest = std::min(fastest, took);
  slow_answers_ = std::clamp(slow_answers_ + (took > 2 * fastest ? 1 : -1), 0, kSlowAnswersMax);
  awaits_ = false;
}

}  // namespace ndb::client
