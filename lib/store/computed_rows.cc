#include "store/computed_rows.h"

#include <algorithm>

#include "base/work.h"

namespace ndb::store {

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

std::optional<std::span<const Bytes>> ComputedRows::compute(std::span<const Bytes> images) {
  work::add(images.size() * (items_ + shape_.columns()) / 8);
  std::vector<Value> values(shape_.columns(), Value::of_int(0));
  rows_.clear();
  for (const Bytes image : images) {
    auto value = values.begin() + 1;
    for (const Expression& e : expressions_) {
      const Expression::Outcome x = e.evaluate(image);
      if (x.state == Expression::Outcome::undecided) return std::nullopt;
      *value++ = x.state == Expression::Outcome::null ? Value::null() : Value::of_int(x.value);
    }
    for (const std::uint16_t column : copied_) *value++ = source_->get(image, column);
    const std::size_t at = rows_.size();
    rows_.u32(0);
    if (shape_.encode(values, rows_) != Error::ok) return std::nullopt;
    rows_.patch(at, static_cast<std::uint32_t>(rows_.size() - at - sizeof(std::uint32_t)));
  }
  images_.clear();
  for (Reader r(rows_.view()); r.left() > 0;) images_.push_back(r.bytes32());
  return images_;
}

}  // namespace ndb::store
