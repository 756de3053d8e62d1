#include "store/index_row.h"

#include <algorithm>

namespace ndb::store {

std::vector<Value> primary_key_in(const meta::Table& table, const meta::UniqueIndex& index, const RowShape& shape,
                                  Bytes row) {
  auto others = static_cast<std::uint16_t>(index.columns.size());
  std::vector<Value> values;
  for (const std::uint16_t c : table.primary_key) {
    const auto i = static_cast<std::uint16_t>(std::ranges::find(index.columns, c) - index.columns.begin());
    const bool whole = i < index.columns.size() && (index.prefixes.empty() || index.prefixes[i] == 0);
    values.push_back(shape.get(row, whole ? i : others++));
  }
  return values;
}

}  // namespace ndb::store
