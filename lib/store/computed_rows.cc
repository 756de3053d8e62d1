#include "store/computed_rows.h"

#include <algorithm>
#include <array>

#include "base/work.h"

namespace ndb::store {
namespace {

void set_null(const ColumnShape& column, char* row) {
  row[column.null_bit / 8] = static_cast<char>(row[column.null_bit / 8] | 1 << column.null_bit % 8);
}

}  // namespace

Result<ComputedRows> ComputedRows::make(const RowShape& source, const Aggregation& aggregation) {
  ComputedRows rows;
  rows.source_ = &source;
  meta::Table table;
  table.columns.push_back({.name = "key", .type = meta::Type::tinyint, .nullable = false});
  table.primary_key = {0};
  std::size_t bytes = 0;
  for (const std::string& encoded : aggregation.expressions) {
    Result<Expression> parsed = Expression::parse(encoded, source);
    if (!parsed) return parsed.failure();
    bytes += encoded.size();
    rows.items_ += parsed->size();
    if (rows.items_ > limits::kFilterItemsMax || bytes > limits::kFilterBytesMax)
      return Failure{Error::bad_aggregate, "the expressions of a scan are too long"};
    rows.expressions_.push_back(std::move(*parsed));
    table.columns.push_back({.name = "expression", .type = meta::Type::bigint});
  }
  const auto renumbered = [&](std::uint16_t column) {
    if (const std::size_t n = column ^ Aggregation::kComputed; n < rows.expressions_.size())
      return static_cast<std::uint16_t>(1 + n);
    if (column >= source.columns()) return Aggregation::kComputed;  // check() refuses it
    const auto place = static_cast<std::size_t>(std::ranges::find(rows.copied_, column) - rows.copied_.begin());
    if (place == rows.copied_.size()) {
      rows.copied_.push_back(column);
      table.columns.emplace_back(source.column(column).column).old_rows.reset();
    }
    return static_cast<std::uint16_t>(1 + rows.expressions_.size() + place);
  };
  for (const std::uint16_t column : aggregation.group_by) rows.aggregation_.group_by.push_back(renumbered(column));
  for (const auto& [function, column] : aggregation.aggregates)
    rows.aggregation_.aggregates.push_back({function, function == Function::count_rows ? column : renumbered(column)});
  Result<RowShape> shape = RowShape::make(table);
  if (Failure f = shape ? rows.aggregation_.check(*shape) : shape.failure()) return f;
  rows.shape_ = std::move(*shape);
  return rows;
}

bool ComputedRows::reads(std::uint16_t column) const {
  return std::ranges::count(copied_, column) != 0 ||
         std::ranges::any_of(expressions_, [&](const Expression& e) { return e.reads(column); });
}

// Makes room for the rows, as zeros. False: one of them would be too long.
bool ComputedRows::lay_out(std::span<const Bytes> images) {
  std::vector<std::size_t> sizes(images.size(), shape_.heap_offset());
  for (const std::uint16_t column : copied_) {
    for (std::size_t i = 0; source_->column(column).variable && i < images.size(); i++)
      sizes[i] += source_->stored(images[i], column).size();
  }
  if (std::ranges::any_of(sizes, [](std::size_t size) { return size > limits::kRowBytesMax; })) return false;
  rows_.assign(std::ranges::fold_left(sizes, 0uz, std::plus()), '\0');
  starts_.clear();
  images_.clear();
  char* start = rows_.data();
  for (const std::size_t size : sizes) {
    starts_.push_back(start);
    images_.emplace_back(start, size);
    start += size;
  }
  return true;
}

// False: the expression is undecided for one of the rows.
bool ComputedRows::fill_computed(std::size_t number, std::span<const Bytes> images) {
  const ColumnShape& to = shape_.column(static_cast<std::uint16_t>(1 + number));
  std::array<Expression::Outcome, Expression::kRowsAtOnce> outcomes;
  for (std::size_t first = 0; first < images.size(); first += outcomes.size()) {
    const auto some = images.subspan(first, std::min(images.size() - first, outcomes.size()));
    expressions_[number].evaluate(some, outcomes.data());
    for (std::size_t i = 0; i < some.size(); i++) {
      if (outcomes[i].state == Expression::Outcome::undecided) return false;
      if (outcomes[i].state == Expression::Outcome::null) set_null(to, starts_[first + i]);
      save(starts_[first + i] + to.slot, outcomes[i].value);
    }
  }
  return true;
}

// REQUIRES: the earlier columns are filled.
void ComputedRows::fill_copied(std::size_t number, std::span<const Bytes> images) {
  const std::uint16_t from = copied_[number];
  const ColumnShape& to = shape_.column(static_cast<std::uint16_t>(1 + expressions_.size() + number));
  for (std::size_t i = 0; i < images.size(); i++) {
    char* const row = starts_[i];
    const Bytes stored = source_->stored(images[i], from);
    if (source_->is_null(images[i], from)) set_null(to, row);
    std::size_t at = to.slot;
    if (to.variable) {
      char* const end = row + shape_.ends_offset() + sizeof(std::uint16_t) * to.slot;
      at = to.slot == 0 ? shape_.heap_offset() : load<std::uint16_t>(end - sizeof(std::uint16_t));
      save(end, static_cast<std::uint16_t>(at + stored.size()));
    }
    stored.copy(row + at, stored.size());
  }
}

std::optional<std::span<const Bytes>> ComputedRows::compute(std::span<const Bytes> images) {
  work::add(images.size() * (items_ + shape_.columns()) / 8);
  if (!lay_out(images)) return std::nullopt;
  for (std::size_t number = 0; number < expressions_.size(); number++) {
    if (!fill_computed(number, images)) return std::nullopt;
  }
  for (std::size_t number = 0; number < copied_.size(); number++) fill_copied(number, images);
  return images_;
}

}  // namespace ndb::store
