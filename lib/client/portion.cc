#include "client/portion.h"

#include <algorithm>

#include "base/probe.h"
#include "wire/messages.h"
#include "wire/short_rows.h"

namespace ndb::client {

namespace {
constexpr std::size_t kOperationBytesMin = 128;  // a node works for each, however small it is

bool returns_row(const wire::Operation& op) {
  if (op.kind >= wire::Op::insert) return op.kind == wire::Op::update;
  return (op.flags & (wire::kRange | wire::kUnlock)) == 0;
}

// Few short rows come near their bound, so they count half.
std::size_t weight_of_row(const wire::Operation& op, const Routing& routing) {
  if (!returns_row(op) || !routing.knows(op.table)) return 0;
  const std::size_t longest = routing.row_bytes_max(op.table);
  return wire::has_short_row(op) ? std::min(longest, wire::kShortRowBytes / 2) : longest;
}

struct Extent {
  std::size_t bytes = 0;
  std::uint16_t operations = 0;
};

[[gnu::noinline]] Extent what_fits(Bytes rest, std::uint32_t left, const Routing& routing, std::size_t most) {
  Extent fits;
  for (std::size_t weight = 0; fits.operations < std::min<std::uint32_t>(left, UINT16_MAX); fits.operations++) {
    const auto op = load<wire::Operation>(rest.data() + fits.bytes);
    const std::size_t size = sizeof op + op.key_bytes + op.payload_bytes;
    weight += std::max({size, weight_of_row(op, routing), kOperationBytesMin});
    if (weight > most && fits.operations > 0) break;
    fits.bytes += size;
  }
  return fits;
}
}  // namespace

Bytes Portion::cut(Bytes operations, std::uint32_t count, const Routing& routing, std::size_t most) {
  operations.remove_prefix(begin_);
  const std::uint32_t left = count - done_;
  Extent portion{operations.size(), static_cast<std::uint16_t>(left)};
  if (left > 1 && (left > UINT16_MAX || operations.size() + std::size_t{left} * limits::kRowBytesMax > most))
    portion = what_fits(operations, left, routing, most);
  bytes_ = portion.bytes;
  operations_ = portion.operations;
  last_ = operations_ == left;
  return {operations.data(), bytes_};
}

void Portion::advance(Error e) {
  NDB_PROBE("client.next_portion");
  begin_ += bytes_;
  done_ += operations_;
  if (error_ == Error::ok) error_ = e;
}

}  // namespace ndb::client
