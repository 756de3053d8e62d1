#include "replay/earlier_row.h"

namespace ndb::apply {

namespace {

bool is_as_in_older_rows(const store::ColumnShape& shape, const store::Value& value) {
  const std::optional<std::string>& old = shape.column.old_rows;
  if (shape.dropped) return !value.reference;
  if (value.is_null() || !old) return value.is_null() && !old;
  if (shape.variable) return value.bytes == *old;
  std::string stored(shape.bytes, '\0');
  return store::to_stored(shape.column, value, stored.data()) == Error::ok && stored == *old;
}

}  // namespace

Failure encode_as_written(const meta::Table& table, const store::RowShape& shape, std::span<const store::Value> values,
                          Writer& image) {
  const std::size_t start = image.size();
  const Error error = shape.encode(values, image);
  if (error == Error::ok) return {};
  if (error != Error::row_too_large) return shape.explain(values, error);
  meta::Table earlier = table;
  for (; earlier.added > 0; earlier.added--) {
    const auto last = static_cast<std::uint16_t>(earlier.columns.size() - 1);
    if (!is_as_in_older_rows(shape.column(last), values[last])) break;
    earlier.columns.pop_back();
  }
  image.truncate(start);
  const auto shorter = store::RowShape::make(earlier);
  if (shorter && shorter->encode(values.first(earlier.columns.size()), image) == Error::ok) return {};
  return shape.explain(values, error);
}

}  // namespace ndb::apply
