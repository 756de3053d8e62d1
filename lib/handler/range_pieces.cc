#include "handler/range_pieces.h"

namespace ndb::handler {
namespace {

constexpr std::uint32_t kPieceGrowth = 4, kPieceRowsMax = 4096;  // a larger piece takes all that is left

}  // namespace

RangePieces::RangePieces(Transaction& x, const client::Table& table, client::ScanOptions options,
                         const store::SortOrder* order)
    : x_(x),
      table_(table),
      rest_(std::move(options)),
      order_(order),
      rows_(rest_.range ? std::max(rest_.range->wanted, 1u) : 1) {}

// Sets reached_; it is empty if fewer rows are left.
Failure RangePieces::look_ahead() {
  reached_.clear();
  if (order_ == nullptr || !rest_.range || rows_ > kPieceRowsMax) return {};
  rest_.range->wanted = rows_;
  auto scan = x_.newest().scan(table_, rest_);
  if (!scan) return scan.failure();
  Bytes image;
  for (std::uint32_t n = 0; n < rows_; n++) {
    const Result<bool> more = scan->next(&image);
    if (!more || !*more) return more.failure();
  }
  store::SortBuffer buffer;
  reached_ = order_->sort_key(image, buffer);
  rows_ *= kPieceGrowth;
  return {};
}

Result<client::ScanOptions> RangePieces::lock_next(Locking locking, Transaction::RowsOfRange* rows) {
  if (locking.lock == client::Lock::none) return at_end_ = true, rest_;
  if (Failure f = look_ahead()) return f;
  client::ScanOptions piece = rest_, rest = rest_;
  if (!reached_.empty() && piece.range && rest.range) {
    const bool descending = piece.range->descending;
    client::RangeOptions &lower = descending ? *rest.range : *piece.range,
                         &upper = descending ? *piece.range : *rest.range;
    lower.last = upper.first = reached_;
    lower.behind_last = upper.behind_first = !descending;
  }
  Result<Transaction::RowsOfRange> locked = x_.lock_range(table_, piece.range, locking);
  if (!locked) return locked.failure();
  if (rows != nullptr) *rows = std::move(*locked);
  at_end_ = reached_.empty();
  rest_ = std::move(rest);
  return piece;
}

}  // namespace ndb::handler
