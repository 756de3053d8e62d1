#include "handler/table_copy.h"

#include <bit>
#include <utility>

#include "base/hash.h"
#include "store/collator.h"

namespace ndb::handler {

namespace {
constexpr std::uint64_t kLookupsToBegin = 32;
constexpr int kScansToBegin = 3;  // then the whole table: the next scan would cost as much
}  // namespace

Failure TableCopy::ask(const CommittedRows& rows, const client::Table& table, bool scan) {
  if (state_ == State::complete || state_ == State::too_large) return {};
  if (scan)
    credit_ = ++scans_ < kScansToBegin ? 0 : UINT64_MAX;
  else
    credit_ += kRowsPerLookup;
  if (state_ == State::waiting && credit_ < kLookupsToBegin * kRowsPerLookup) return {};
  return read(rows, table, std::exchange(credit_, 0));
}

Failure TableCopy::read(const CommittedRows& rows, const client::Table& table, std::uint64_t most) {
  if (state_ == State::complete || state_ == State::too_large) return {};
  if (state_ == State::waiting) {
    rows_ = rows;
    auto s = rows_.scan(table, {.columns = columns_});
    if (!s) return s.failure();
    scan_.emplace(std::move(*s));
    table_ = table;
    state_ = State::reading;
  }
  Bytes row;
  for (; most > 0; most--) {
    auto more = scan_->next(&row);
    if (!more) return more.failure();
    if (!*more) {
      scan_.reset();
      rows_ = {};
      state_ = State::complete;
      return {};
    }
    if (images_.size() + row.size() > kBytesMax) {
      *this = TableCopy();
      state_ = State::too_large;
      return {};
    }
    offsets_.push_back(images_.size());
    images_.append(row);
  }
  return {};
}

Bytes TableCopy::image(std::uint32_t row) const {
  const std::size_t end = row + 1 < offsets_.size() ? offsets_[row + 1] : images_.size();
  return Bytes(images_).substr(offsets_[row], end - offsets_[row]);
}

TableCopy::Index& TableCopy::index(const std::vector<std::uint16_t>& columns) {
  const auto [i, made] = indexes_.try_emplace(columns);
  if (!made) return i->second;
  Index& index = i->second;
  index.first.resize(std::bit_ceil(offsets_.size() + 1), kNone);
  index.next.resize(offsets_.size(), kNone);
  std::string key;
  for (std::uint32_t row = 0; row < offsets_.size(); row++) {
    const Bytes image = this->image(row);
    key.clear();
    bool null = false;
    for (const std::uint16_t c : columns) {
      null = null || table_.shape().is_null(image, c);
      store::append_comparable(table_.shape().column(c).column, table_.shape().stored(image, c), &key);
    }
    if (null) continue;  // equal to nothing
    std::uint32_t& first = index.first[key_hash(key) & (index.first.size() - 1)];
    index.next[row] = first;
    first = row;
  }
  return index;
}

std::uint32_t TableCopy::find(const std::vector<std::uint16_t>& columns, Bytes stored, std::uint32_t from) {
  const Index& i = index(columns);
  return from == kNone ? i.first[key_hash(stored) & (i.first.size() - 1)] : i.next[from];
}

}  // namespace ndb::handler
