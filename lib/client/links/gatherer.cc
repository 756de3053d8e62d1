#include "client/links/gatherer.h"

#include <algorithm>

namespace ndb::client {

namespace {
constexpr std::size_t kGatheredBytesMax = 16u << 10;
constexpr int kSlowAnswersMax = 8;
}  // namespace

Time Gatherer::due(std::uint32_t open, Time any_awaited) const {
  const bool small = count_ < kEnough && gathered_.size() < kGatheredBytesMax;
  if (slow_answers_ <= 1 || !small || open < kDeepPipeline) return 0;
  const Time others = count_ < kEnough / 2 ? std::min(any_awaited, released_at_ + kPatience) : 0;
  return std::max(awaited_until(), others);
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
