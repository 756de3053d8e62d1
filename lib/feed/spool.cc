#include "feed/spool.h"

#include <algorithm>
#include <utility>

namespace ndb::feed {
namespace {

constexpr std::size_t kSpoolPieceBytes = 64 << 10;

// A file system frees only whole blocks.
std::size_t in_whole_blocks(std::size_t bytes) {
  constexpr std::size_t kFileBlockBytes = 4096;
  return (bytes + kFileBlockBytes - 1) / kFileBlockBytes * kFileBlockBytes;
}

}  // namespace

Spool& Spool::operator=(Spool&& other) noexcept {
  clear();
  space_ = other.space_;
  extents_ = std::exchange(other.extents_, {});
  spilled_bytes_ = std::exchange(other.spilled_bytes_, 0);
  tail_ = std::move(other.tail_);
  return *this;
}

void Spool::append(Bytes bytes) {
  tail_.raw(bytes);
  if (space_ == nullptr) return;
  space_->resident_bytes_ += bytes.size();
  if (tail_.size() >= std::min(kSpoolPieceBytes, space_->memory_bytes_)) settle();
}

void Spool::append_record(Bytes bytes) {
  const auto size = static_cast<std::uint32_t>(bytes.size());
  append({reinterpret_cast<const char*>(&size), sizeof size});
  append(bytes);
}

void Spool::settle() {
  if (space_ == nullptr || tail_.empty() || space_->resident_bytes_ <= space_->memory_bytes_) return;
  extents_.push_back({space_->end_, tail_.size()});
  if (!space_->failure_) space_->failure_ = space_->write(space_->end_, tail_.view());
  space_->end_ += in_whole_blocks(tail_.size());
  space_->extents_++;
  space_->resident_bytes_ -= tail_.size();
  spilled_bytes_ += tail_.size();
  tail_ = {};
}

void Spool::clear() {
  if (space_ != nullptr) {
    for (const Extent& extent : extents_) space_->discard(extent.offset, in_whole_blocks(extent.bytes));
    space_->resident_bytes_ -= tail_.size();
    space_->extents_ -= extents_.size();
    if (space_->extents_ == 0) space_->end_ = 0;
  }
  extents_.clear();
  spilled_bytes_ = 0;
  tail_ = {};
}

bool SpoolReader::fetch() {
  buffer_.erase(0, std::exchange(at_, 0));
  if (extent_ == spool_->extents_.size()) {
    const Bytes piece = spool_->tail_.view().substr(within_, kSpoolPieceBytes);
    buffer_ += piece;
    within_ += piece.size();
    return !piece.empty();
  }
  SpillSpace& space = *spool_->space_;
  const Spool::Extent& extent = spool_->extents_[extent_];
  const std::size_t had = buffer_.size(), bytes = std::min(kSpoolPieceBytes, extent.bytes - within_);
  buffer_.resize(had + bytes);
  if (!space.failure_) space.failure_ = space.read(extent.offset + within_, buffer_.data() + had, bytes);
  if (space.failure_) {
    buffer_.clear();
    return false;
  }
  within_ += bytes;
  if (within_ == extent.bytes) {
    extent_++;
    within_ = 0;
  }
  return true;
}

Bytes SpoolReader::peek(std::size_t bytes) {
  if (!spool_->has_spilled()) return spool_->view().substr(at_, bytes);
  while (buffer_.size() - at_ < bytes && fetch()) {
  }
  return Bytes(buffer_).substr(at_, bytes);
}

Bytes SpoolReader::take(std::size_t bytes) {
  const Bytes taken = peek(bytes);
  at_ += taken.size();
  return taken;
}

bool SpoolReader::take_record(Bytes* record) {
  Reader head(take(sizeof(std::uint32_t)));
  const std::uint32_t size = head.u32();
  if (head.bad()) return false;
  *record = take(size);
  return record->size() == size;
}

}  // namespace ndb::feed
