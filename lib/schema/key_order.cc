#include "schema/key_order.h"

#include <algorithm>

#include "base/text.h"
#include "meta/ties.h"
#include "meta/origin.h"

namespace ndb::schema {
namespace {

bool has_columns_of(const meta::OrderedIndex& index, const meta::UniqueIndex& key) {
  using Part = meta::OrderedIndex::Part;
  return std::ranges::equal(index.parts, key.columns, {}, &Part::column) &&
         (key.prefixes.empty() ? !has_details(index)
                               : std::ranges::equal(index.parts, key.prefixes, {}, &Part::prefix));
}

bool has_plain_name(std::string_view index, std::string_view key) {
  const std::size_t end = index.find_last_not_of("0123456789");
  if (end < index.size() - 1 && index[end] == '_') index = index.substr(0, end);
  return same_name(index, plain_order_name(key)) || (key == kPrimaryKey && same_name(index, key));
}

}  // namespace

std::string internal_order_name(std::string_view key) { return std::string(key).append(meta::kInternalIndexSuffix); }
std::string plain_order_name(std::string_view unique_key) { return std::string(unique_key).append("_ordered"); }
bool is_internal(const meta::OrderedIndex& index) { return index.name.ends_with(meta::kInternalIndexSuffix); }

std::vector<meta::UniqueIndex> keys_of(const meta::Table& t) {
  std::vector<meta::UniqueIndex> keys = t.unique;
  if (t.hidden_key() < 0) keys.insert(keys.begin(), {std::string(kPrimaryKey), t.primary_key});
  return keys;
}

const meta::OrderedIndex* key_order(const meta::Table& t, const meta::UniqueIndex& key) {
  const meta::OrderedIndex* plain = nullptr;
  for (const meta::OrderedIndex& index : t.ordered) {
    if (!has_columns_of(index, key)) continue;
    if (same_name(index.name, internal_order_name(key.name))) return &index;
    if (plain == nullptr && has_plain_name(index.name, key.name)) plain = &index;
  }
  return plain;
}

std::vector<meta::OrderedIndex::Part> descending_suffix(const meta::Table& t, const meta::OrderedIndex& index) {
  using Part = meta::OrderedIndex::Part;
  const meta::OrderedIndex* primary = key_order(t, {std::string(kPrimaryKey), t.primary_key});
  if (primary == nullptr) return {};
  std::vector<Part> suffix = meta::key_suffix(index, t.primary_key);
  for (Part& part : suffix) part = *std::ranges::find(primary->parts, part.column, &Part::column);
  while (!suffix.empty() && !suffix.back().descending) suffix.pop_back();
  return suffix;
}

}  // namespace ndb::schema
