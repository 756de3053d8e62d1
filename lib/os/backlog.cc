#include <algorithm>

#include "os/loop_impl.h"

namespace ndb::os {

namespace {
constexpr std::size_t kBacklogPieceBytes = std::size_t{256} << 10;
}  // namespace

void Backlog::add(Bytes b) {
  bytes_ += b.size();
  while (!b.empty()) {
    if (pieces_.empty() || pieces_.back().size() >= kBacklogPieceBytes) pieces_.emplace_back();
    Writer& last = pieces_.back();
    const std::size_t n = std::min(b.size(), kBacklogPieceBytes - last.size());
    last.raw(b.substr(0, n));
    b.remove_prefix(n);
  }
}

std::size_t Backlog::front(iovec* v, std::size_t most) const {
  std::size_t n = 0;
  for (; n < most && first_ + n < pieces_.size(); n++) {
    const std::size_t skip = n == 0 ? at_ : 0;
    const Bytes piece = pieces_[first_ + n].view().substr(skip);
    v[n] = {const_cast<char*>(piece.data()), piece.size()};
  }
  return n;
}

void Backlog::drop(std::size_t n) {
  bytes_ -= n;
  for (at_ += n; first_ < pieces_.size() && at_ >= pieces_[first_].size(); first_++) {
    at_ -= pieces_[first_].size();
    pieces_[first_] = Writer();
  }
  if (first_ == pieces_.size()) {
    *this = Backlog();
  } else if (first_ > pieces_.size() / 2) {
    pieces_.erase(pieces_.begin(), pieces_.begin() + static_cast<std::ptrdiff_t>(first_));
    first_ = 0;
  }
}

}  // namespace ndb::os
