#include "client/constraints/unique_key.h"

#include <algorithm>

#include "store/charset.h"
#include "store/long_value.h"
#include "store/index_row.h"

namespace ndb::client {

namespace {

void cut_to_prefixes(const store::RowShape& shape, const meta::UniqueIndex& index, std::span<store::Value> values) {
  for (std::size_t i = 0; i < std::min(index.prefixes.size(), values.size()); i++) {
    store::Value& v = values[i];
    if (index.prefixes[i] == 0 || v.kind != store::Value::Kind::bytes) continue;
    const Bytes head = v.reference ? store::head_of(v.bytes) : v.bytes;
    v = store::Value::of_bytes(store::prefix_of(shape.column(index.columns[i]).column, head, index.prefixes[i]));
  }
}

}  // namespace

Error encode_unique_key(const Table& t, std::size_t index, Values values, Writer& key) {
  if (index >= t.unique().size()) return Error::no_such_index;
  const meta::UniqueIndex& definition = t.definition().unique[index];
  const store::RowShape& hidden = t.unique()[index].shape();
  if (definition.prefixes.empty()) return hidden.encode_key(values, key);
  std::vector<store::Value> cut(values.begin(), values.end());
  cut_to_prefixes(t.shape(), definition, cut);
  return hidden.encode_key(cut, key);
}

std::optional<std::vector<store::Value>> unique_values(const store::RowShape& shape, const meta::UniqueIndex& index,
                                                       Bytes image) {
  std::vector<store::Value> values;
  for (const std::uint16_t c : index.columns) {
    if (values.emplace_back(shape.get(image, c)).is_null()) return {};
  }
  cut_to_prefixes(shape, index, values);
  return values;
}

std::optional<std::string> unique_key(const Table& t, std::size_t index, Bytes image) {
  const auto values = unique_values(t, index, image);
  Writer key;
  if (!values || t.unique()[index].shape().encode_key(*values, key) != Error::ok) return {};
  return std::string(key.view());
}

Error key_in(const Table& t, std::size_t index, Bytes row, Writer* key) {
  const auto values =
      store::primary_key_in(t.definition(), t.definition().unique[index], t.unique()[index].shape(), row);
  return t.shape().encode_key(values, *key);
}

}  // namespace ndb::client
