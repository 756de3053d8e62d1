#include "disk/recent_redo.h"

#include <algorithm>
#include <cstring>

namespace ndb::os {

void RecentRedo::append(std::uint64_t position, Bytes bytes) {
  if (position != end_) begin_ = end_at_read_ = position;  // the first bytes after a start
  end_ = position + bytes.size();
  if (end_ - end_at_read_ > kLapsUnreadMax * capacity_) ring_.reset();
  begin_ = ring_ ? std::max(begin_, end_ - std::min<std::uint64_t>(end_, capacity_)) : end_;
  for (std::uint64_t at = std::max(position, begin_), n = 0; at < end_; at += n) {
    n = std::min(end_ - at, capacity_ - at % capacity_);
    std::memcpy(ring_.get() + at % capacity_, bytes.data() + (at - position), n);
  }
}

bool RecentRedo::read(std::uint64_t position, std::size_t bytes, std::string* out) {
  end_at_read_ = end_;
  if (!ring_) ring_ = std::make_unique_for_overwrite<char[]>(capacity_);
  if (position < begin_ || position > end_ || bytes > end_ - position) return false;
  const std::size_t at = position % capacity_, first = std::min(bytes, capacity_ - at);
  out->assign(ring_.get() + at, first).append(ring_.get(), bytes - first);
  return true;
}

}  // namespace ndb::os
