#include "store/spilled_row.h"

#include <algorithm>
#include <forward_list>

namespace ndb::store {
namespace {

constexpr std::size_t kUnspilledBytes = 4 * sizeof(LongValue);  // a reference would save next to nothing

void add_spilled_parts(const LongValue& value, Bytes bytes, SpilledRow* row) {
  const RowShape side = *RowShape::make(meta::side_table({}));
  for (std::uint64_t part = 1; part <= value.parts(); part++) {
    const Bytes data = bytes.substr((part - 1) * limits::kValuePartBytes, limits::kValuePartBytes);
    const Value columns[] = {Value::of_uint(value.id), Value::of_uint(part), Value::of_bytes(data)};
    Writer image;
    NDB_CHECK(side.encode(columns, image) == Error::ok);
    row->parts.push_back({side_key(value.id, part), std::string(image.view())});
  }
}

}  // namespace

Result<SpilledRow> spill(const RowShape& shape, Bytes image, std::uint64_t attempt) {
  const std::uint64_t first_id = block_hash(image) + attempt * limits::kColumnsMax;
  SpilledRow row;
  std::vector<Value> values;
  std::forward_list<std::string> references;
  for (std::size_t n = 0; n < shape.columns(); n++) {
    const auto column = static_cast<std::uint16_t>(n);
    Value& v = values.emplace_back(shape.get(image, column));
    if (!is_long(shape.column(column).column.type) || v.reference || v.bytes.size() <= kUnspilledBytes) continue;
    LongValue value{std::max<std::uint64_t>(1, first_id + column)};
    value.count(v.bytes);
    add_spilled_parts(value, v.bytes, &row);
    v = Value::of_reference(references.emplace_front(value.reference()));
  }
  Writer smaller;
  if (const Error e = shape.encode(values, smaller); e != Error::ok) return shape.explain(values, e);
  row.image = smaller.view();
  return row;
}

}  // namespace ndb::store
