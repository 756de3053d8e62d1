#include "handler/range_pieces.h"

#include <utility>

#include "handler/directory_locks.h"

namespace ndb::handler {
namespace {

constexpr std::uint32_t kPieceGrowth = 4,
                        kPieceRowsMax = 4096;  // unless it is the first, a larger piece takes the rest

// The value of an index with a directory that all rows of the range have. Empty: there is none.
std::string value_around(Transaction& x, const client::Table& table, const std::optional<client::RangeOptions>& range) {
  if (!range || !x.locks().can_try_locks()) return {};
  const auto order = std::ranges::find(table.orders(), range->index, &store::SortOrder::id);
  if (order == table.orders().end()) return {};
  const std::vector<Bytes> shared = (*order)->shared_values(range->first, range->last);
  if (shared.size() < (*order)->columns() || !x.cluster().directory(table, range->index)) return {};
  return {shared.front().begin(), shared[(*order)->columns() - 1].end()};
}

// The transaction may have the whole value in the directory. A writer that waits for it there is in the way of the
// table's range, which is needless then.
Result<LockSet::RowsOfRange> lock_part_of_value(Transaction& x, const client::Table& table,
                                                const client::RangeOptions& range, const std::string& value,
                                                Locking locking) {
  Locking at_once = locking;
  at_once.wait = client::Wait::refuse;
  Result<LockSet::RowsOfRange> rows = x.locks().lock_range(table, range, at_once);
  if (rows.error() != Error::row_locked) return rows;
  const auto whole = lock_values(x, table, range.index, {&value, 1}, at_once, {});
  if (!whole) return whole.failure();
  if (!whole->empty() && whole->front().rows) return LockSet::RowsOfRange();
  return x.locks().lock_range(table, range, locking);
}

}  // namespace

RangePieces::RangePieces(Transaction& x, const client::Table& table, client::ScanOptions options,
                         const store::SortOrder* order, bool may_use_directory)
    : x_(x),
      table_(table),
      rest_(std::move(options)),
      order_(order),
      may_use_directory_(may_use_directory),
      rows_(rest_.range ? std::max(rest_.range->wanted, 1u) : 1) {}

// Sets reached_; it is empty if fewer rows are left.
Failure RangePieces::look_ahead() {
  reached_.clear();
  if (order_ == nullptr || !rest_.range || (rows_ > kPieceRowsMax && !is_first_)) return {};
  rest_.range->wanted = std::min(rows_, kPieceRowsMax);
  client::ScanOptions ahead = rest_;
  ahead.uses_directory = may_use_directory_;  // a row that it misses only makes the piece longer
  auto scan = x_.read_view().newest().scan(table_, ahead);
  if (!scan) return scan.failure();
  Bytes image;
  for (std::uint32_t n = 0; n < rows_; n++) {
    const Result<bool> more = scan->next(&image);
    if (!more || !*more) return more.failure();
  }
  store::SortBuffer buffer;
  reached_ = order_->sort_key(image, buffer);
  return {};
}

std::pair<client::ScanOptions, client::ScanOptions> RangePieces::split() const {
  client::ScanOptions piece = rest_, rest = rest_;
  if (!reached_.empty() && piece.range && rest.range) {
    const bool descending = piece.range->descending;
    client::RangeOptions &lower = descending ? *rest.range : *piece.range,
                         &upper = descending ? *piece.range : *rest.range;
    lower.last = upper.first = reached_;
    lower.behind_last = upper.behind_first = !descending;
  }
  return {std::move(piece), std::move(rest)};
}

Result<LockSet::RowsOfRange> RangePieces::lock(client::ScanOptions& piece, Locking locking) {
  if (may_use_directory_ && x_.locks_ranges()) {
    Result<LockSet::RowsOfRange> rows = lock_value(x_, table_, piece.range, locking);
    piece.uses_directory = rows && *rows;
    if (!rows || *rows) return rows;
    if (const std::string value = value_around(x_, table_, piece.range); !value.empty())
      return lock_part_of_value(x_, table_, *piece.range, value, locking);
  }
  if (!x_.locks().awaits_writers(locking)) return x_.locks().lock_range(table_, piece.range, locking);
  if (Failure f = x_.locks().await_writers(table_, piece.range, locking.wait)) return f;
  return LockSet::RowsOfRange();
}

Result<client::ScanOptions> RangePieces::lock_next(Locking locking, LockSet::RowsOfRange* rows) {
  if (locking.lock == client::Lock::none) return at_end_ = true, rest_;
  if (is_first_) rows_ = std::max(rows_, locking.needed);
  for (;; rows_ = std::max(rows_ / kPieceGrowth, 1u)) {
    if (Failure f = look_ahead()) return f;
    auto [piece, rest] = split();
    const bool has_spare_rows = !is_first_ && rows_ > 1 && x_.locks().can_try_locks();
    Locking of_piece = locking;
    if (has_spare_rows) of_piece.wait = client::Wait::refuse;
    Result<LockSet::RowsOfRange> locked = lock(piece, of_piece);
    if (has_spare_rows && locked.error() == Error::row_locked) continue;
    if (!locked) return locked.failure();
    if (rows != nullptr) *rows = std::move(*locked);
    rows_ = std::min(rows_, kPieceRowsMax) * kPieceGrowth;
    is_first_ = false;
    at_end_ = reached_.empty();
    rest_ = std::move(rest);
    return std::move(piece);
  }
}

}  // namespace ndb::handler
