#include "handler/index_copy.h"

#include <algorithm>
#include <atomic>

namespace ndb::handler {
namespace {

std::atomic<std::size_t> bytes_of_all_copies{0};

}  // namespace

IndexCopy::~IndexCopy() { bytes_of_all_copies -= reserved_; }

bool IndexCopy::reserve(std::size_t bytes) {
  reserved_ += bytes;
  return (bytes_of_all_copies += bytes) <= kBytesOfAllMax;
}

Result<bool> IndexCopy::fill(client::Scan& scan, const std::function<bool()>& interrupted) {
  constexpr std::size_t kReservedTogether = 256u << 10, kBytesBesideRow = sizeof heads_[0] + sizeof offsets_[0];
  store::SortBuffer buffer;
  while (true) {
    offsets_.push_back(static_cast<std::uint32_t>(rows_.size()));
    Bytes image;
    const Result<bool> more = scan.next(&image);
    if (!more) return more.failure();
    if (!*more) return true;
    rows_.bytes32(image);
    heads_.push_back(order_.head({order_.sort_key(image, buffer), false}));
    if (rows_.size() + heads_.size() * kBytesBesideRow <= reserved_) continue;
    if (interrupted()) return Failure{Error::cancelled, "interrupted"};
    if (!reserve(kReservedTogether)) return false;
  }
}

// The place is usually near `from`, unless that is 0.
std::size_t IndexCopy::first_behind(store::SortPlace place, std::size_t from) const {
  constexpr std::size_t kNear = 16;
  const std::uint64_t head = order_.head(place);
  const auto precedes = [&](const std::uint64_t& other) {
    if (other != head) return other < head;
    store::SortBuffer buffer;
    const std::size_t offset = offsets_[static_cast<std::size_t>(&other - heads_.data())];
    return place.follows(order_.sort_key(Reader(rows_.view().substr(offset)).bytes32(), buffer));
  };
  std::span<const std::uint64_t> rest = std::span(heads_).subspan(from);
  if (rest.size() > kNear && !precedes(rest[kNear])) rest = rest.first(kNear);
  return from + static_cast<std::size_t>(std::partition_point(rest.begin(), rest.end(), precedes) - rest.begin());
}

IndexCopy::Rows IndexCopy::find(store::SortPlace first, store::SortPlace last) const {
  const std::size_t begin = first_behind(first, 0);
  return {begin, first_behind(last, begin)};
}

Bytes IndexCopy::between(store::SortPlace first, store::SortPlace last) const {
  const auto [begin, end] = find(first, last);
  return rows_.view().substr(offsets_[begin], offsets_[end] - offsets_[begin]);
}

}  // namespace ndb::handler
