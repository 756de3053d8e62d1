#include "store/aggregation.h"

#include <algorithm>

#include "base/text.h"
#include "store/computed_rows.h"

namespace ndb::store {

namespace {

Failure check_aggregate(const Aggregate& a, const RowShape& shape) {
  if (a.function < Function::count_rows || a.function > Function::avg) return {Error::bad_message, {}};
  if (a.function == Function::count_rows) return {};
  if (a.column >= shape.columns()) return {Error::no_such_column, {}};
  const meta::Column& c = shape.column(a.column).column;
  if (a.function != Function::count && is_long(c.type))
    return {Error::bad_aggregate, "'" + c.name + "' is a TEXT or BLOB column, which can only be counted"};
  const bool is_number = !is_variable(c) && c.type != meta::Type::character && c.type != meta::Type::binary;
  if ((a.function == Function::sum || a.function == Function::avg) && !is_number)
    return {Error::bad_aggregate, "'" + c.name + "' holds no numbers, so it has no sum"};
  return {};
}

}  // namespace

std::size_t Aggregation::add(Aggregate aggregate) {
  const auto place = static_cast<std::size_t>(std::ranges::find(aggregates, aggregate) - aggregates.begin());
  if (place == aggregates.size()) aggregates.push_back(aggregate);
  return place;
}

std::uint16_t Aggregation::column_for(const std::string& expression) {
  const auto place = static_cast<std::size_t>(std::ranges::find(expressions, expression) - expressions.begin());
  if (place == expressions.size()) expressions.push_back(expression);
  return static_cast<std::uint16_t>(kComputed + place);
}

Failure Aggregation::check(const RowShape& shape) const {
  if (!expressions.empty()) return ComputedRows::make(shape, *this).failure();
  if (group_by.size() > limits::kGroupColumnsMax || aggregates.size() > limits::kAggregatesMax) {
    return {Error::bad_aggregate, fmt::format("a scan groups by at most {} columns, and has at most {} aggregates",
                                              limits::kGroupColumnsMax, limits::kAggregatesMax)};
  }
  for (const std::uint16_t column : group_by) {
    if (column >= shape.columns()) return {Error::no_such_column, {}};
    if (const meta::Column& c = shape.column(column).column; is_long(c.type))
      return {Error::bad_aggregate, "rows cannot be grouped by '" + c.name + "', a TEXT or BLOB column"};
  }
  for (const Aggregate& a : aggregates) {
    if (Failure f = check_aggregate(a, shape)) return f;
  }
  return {};
}

std::string Aggregation::encoded() const {
  Writer w;
  w.u8(static_cast<std::uint8_t>(group_by.size()));
  for (const std::uint16_t column : group_by) w.u16(column);
  w.u8(static_cast<std::uint8_t>(aggregates.size()));
  for (const Aggregate& a : aggregates) {
    w.put(a.function);
    w.u16(a.column);
  }
  for (const std::string& expression : expressions) w.bytes16(expression);
  return std::string(w.view());
}

Result<Aggregation> Aggregation::parse(Bytes encoded, const RowShape& shape) {
  Reader r(encoded);
  Aggregation a;
  a.group_by.resize(r.u8());
  for (std::uint16_t& column : a.group_by) column = r.u16();
  a.aggregates.resize(r.u8());
  for (Aggregate& aggregate : a.aggregates) aggregate = {r.get<Function>(), r.u16()};
  while (r.left() > 0 && !r.bad() && a.expressions.size() < limits::kFilterItemsMax)
    a.expressions.emplace_back(r.bytes16());
  if (!r.done()) return Error::bad_message;
  if (Failure f = a.check(shape)) return f;
  return a;
}

}  // namespace ndb::store
