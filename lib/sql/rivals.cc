#include "sql/rivals.h"

#include <algorithm>

#include "sql/row_source.h"

namespace ndb::sql {

namespace {
Failure find_rivals(VirtualTable& t, std::size_t index, const bool& locks, Bytes key, Bytes image,
                    std::set<std::string>* rivals) {
  const store::RowShape& shape = t.table.shape();
  store::KeyBuffer buffer;
  const auto& columns = t.table.definition().unique[index].columns;
  std::vector<store::Value> values;
  for (const std::uint16_t c : columns) {
    if (!shape.is_null(image, c)) values.push_back(shape.get(image, c));
  }
  if (values.size() < columns.size()) return {};
  const auto own = t.state->changed.find(t.table.id());
  if (const auto wanted = unique_key(t.table, index, image); wanted && own != t.state->changed.end()) {
    rivals->merge(own->second.with(t.table, index, *wanted));
    rivals->erase(std::string(key));
  }
  RowSource there(*t.state, t.table, locks);
  if (Failure f = there.by_unique(index, values)) return f;
  if (there.at_end()) return {};
  const Bytes other = shape.key_of(there.image(), buffer);
  if (other != key) rivals->insert(std::string(other));
  return {};
}
}  // namespace

Failure find_rivals(VirtualTable& t, Bytes key, Bytes image, std::set<std::string>* rivals) {
  for (std::size_t i = 0; i < t.table.unique().size(); i++) {
    if (std::ranges::count(t.table.definition().unique[i].columns, t.numbered) != 0) continue;
    if (Failure f = find_rivals(t, i, t.written, key, image, rivals)) return f;
  }
  return {};
}

Failure with_index(VirtualTable& t, Failure f) {
  constexpr int kRowsEstimatedFrom = 100;
  const auto own = t.state->changed.find(t.table.id());
  if (f.error != Error::unique_violation || own == t.state->changed.end()) return f;
  int rows = 0;
  for (const auto& [key, entry] : own->second.all()) {
    const OwnRows::Row& row = entry.row;
    for (std::size_t i = 0; row && i < t.table.unique().size(); i++) {
      std::set<std::string> rivals;
      if (find_rivals(t, i, false, key, *row, &rivals) || rivals.empty()) continue;
      f.text = f.sentence() + ": '" + t.table.definition().unique[i].name + "' of table '" + t.table.name() + "'";
      return f;
    }
    if (++rows == kRowsEstimatedFrom) break;
  }
  return f;
}

}  // namespace ndb::sql
