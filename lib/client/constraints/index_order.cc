#include "client/constraints/index_order.h"

#include <algorithm>

#include "client/constraints/key_values.h"
#include "meta/origin.h"
#include "store/sort_order.h"

namespace ndb::client {
namespace {

using Index = IndexOrder::Index;
using Part = meta::OrderedIndex::Part;

bool has_nullable_part(const meta::Table& t, const Index& index) {
  return std::ranges::any_of(index.parts, [&](const Part& part) { return t.columns[part.column].nullable; });
}

bool has_prefix(const Index& index) {
  return std::ranges::any_of(index.parts, [](const Part& part) { return part.prefix != 0; });
}

// The key's ordered index knows the directions.
Index index_of_key(const meta::Table& t, const meta::UniqueIndex& key) {
  Index index{key.name, {}, key.table};
  for (std::size_t i = 0; i < key.columns.size(); i++)
    index.parts.push_back({key.columns[i], false, key.prefixes.empty() ? std::uint16_t{0} : key.prefixes[i]});
  const auto order = std::ranges::find_if(t.ordered, [&](const meta::OrderedIndex& other) {
    return other.name.starts_with(key.name) && std::ranges::equal(other.parts, key.columns, {}, &Part::column);
  });
  if (order == t.ordered.end()) {
    index.is_hashed = key.table != t.id && is_defined_by_mariadb(t);
    return index;
  }
  for (std::size_t i = 0; i < index.parts.size(); i++) index.parts[i].descending = order->parts[i].descending;
  return index;
}

// The hashed keys, the clustered key, and the others.
std::vector<Index> unique_indexes(const meta::Table& t) {
  std::vector<Index> keys;
  for (const meta::UniqueIndex& key : t.unique) keys.push_back(index_of_key(t, key));
  std::ranges::stable_sort(keys, {}, [&](const Index& key) {
    if (key.is_hashed) return std::tuple(false, false, false, false);
    return std::tuple(true, key.name != "PRIMARY", has_nullable_part(t, key), has_prefix(key));
  });
  const auto first = std::ranges::find(keys, false, &Index::is_hashed);
  if (t.hidden_key() >= 0 && first != keys.end()) {  // InnoDB needs no hidden key if this one can take its place
    if (first->name == "PRIMARY") return keys;
    if (!has_nullable_part(t, *first) && !has_prefix(*first)) return keys;
  }
  keys.insert(first, index_of_key(t, {"PRIMARY", t.primary_key, t.id}));
  return keys;
}

std::vector<const Reference*> by_name(const meta::Catalog& catalog, const std::vector<Reference>& references) {
  std::vector<const Reference*> sorted;
  sorted.reserve(references.size());
  for (const Reference& ref : references) sorted.push_back(&ref);
  std::ranges::stable_sort(
      sorted, {}, [&](const Reference* ref) { return catalog.table(ref->child)->database + '/' + ref->key->name; });
  return sorted;
}

}  // namespace

IndexOrder::IndexOrder(const meta::Catalog& catalog, const TableRules& rules)
    : rules_(rules), indexes_(unique_indexes(rules.table)) {
  const std::vector<Part> clustered = std::ranges::find(indexes_, false, &Index::is_hashed)->parts;
  for (const meta::OrderedIndex& index : rules.table.ordered) {
    if (!index.name.ends_with(meta::kInternalIndexSuffix)) indexes_.push_back({index.name, index.parts});
  }
  for (Index& index : indexes_) {
    for (const Part& part : clustered) {
      const auto is_whole = [&](const Part& own) { return own.column == part.column && own.prefix == 0; };
      if (std::ranges::none_of(index.parts, is_whole)) index.parts.push_back(part);
    }
  }
  for (const Reference* ref : by_name(catalog, rules.parents)) {
    const std::size_t number = as_child_[ref->key] = index_for(ref->key->columns);
    indexes_[number].parents.push_back(ref);
  }
  for (const Reference* ref : by_name(catalog, rules.children)) {
    const std::size_t number = as_parent_[ref->key] = index_for(ref->parent_columns);
    indexes_[number].children.push_back(ref);
  }
}

// Unlike InnoDB, the cluster lets a user drop the index of a foreign key. Such a key comes last.
std::size_t IndexOrder::index_for(const std::vector<std::uint16_t>& columns) {
  const auto is_whole = [](std::uint16_t column, const Part& part) {
    return part.column == column && part.prefix == 0;
  };
  for (std::size_t i = 0; i < indexes_.size(); i++) {
    if (indexes_[i].is_hashed) continue;
    if (std::ranges::mismatch(columns, indexes_[i].parts, is_whole).in1 == columns.end()) return i;
  }
  Index& added = indexes_.emplace_back();
  for (const std::uint16_t column : columns) added.parts.push_back({column});
  return indexes_.size() - 1;
}

std::vector<const Reference*> IndexOrder::parents_before(TableId keyed) const {
  std::vector<const Reference*> passed;
  for (const Index& index : indexes_) {
    passed.insert(passed.end(), index.parents.begin(), index.parents.end());
    if (index.keyed == keyed) break;
  }
  return passed;
}

std::vector<std::string> IndexOrder::sort_keys(std::size_t index, std::span<const Bytes> images) const {
  const store::RowShape& shape = rules_.shape;
  std::vector<std::string> keys(images.size());
  store::SortBuffer buffer;
  for (const Part& part : indexes_[index].parts) {
    const meta::Column& column = rules_.table.columns[part.column];
    const store::SortOrder order({.name = {}, .parts = {part}}, shape);
    for (std::size_t i = 0; i < images.size(); i++) {
      if (column.members.empty()) {
        keys[i] += order.beginning(images[i], 1, buffer);
        continue;
      }
      const store::Value value = shape.get(images[i], part.column);
      const std::uint64_t number = member_number(column, value.bytes);
      const std::uint64_t big_endian = __builtin_bswap64(part.descending ? ~number : number);
      keys[i] += static_cast<char>(value.is_null() == part.descending);
      keys[i].append(reinterpret_cast<const char*>(&big_endian), sizeof big_endian);
    }
  }
  return keys;
}

}  // namespace ndb::client
