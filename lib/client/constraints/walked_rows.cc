#include "client/constraints/walked_rows.h"

#include "base/check.h"

namespace ndb::client {

Bytes WalkedRow::entry(std::size_t in_index) const {
  if (!index || in_index > *index) return image;
  return in_index < *index ? next : Bytes();
}

WalkedRow& WalkedRows::add_stored(const TableRules& rules, const RowName& name, Bytes image) {
  WalkedRow& row = add(rules);
  row.image = image;
  const bool is_new = stored_.emplace(name, &row).second;
  NDB_CHECK(is_new);
  return row;
}

WalkedRow* WalkedRows::stored_as(const RowName& name) const {
  const auto found = stored_.find(name);
  return found == stored_.end() ? nullptr : found->second;
}

WalkedRow* WalkedRows::now_at(const RowName& name) const {
  const auto found = places_.find(name);
  return found == places_.end() ? stored_as(name) : found->second;
}

void WalkedRows::begin_change(WalkedRow& row, Bytes next) {
  NDB_CHECK(!row.index);
  row.next = next;
  row.index = 0;
  for (const Bytes image : {row.image, next}) {
    if (!image.empty()) versions_[row.rules->table.id].push_back({&row, image});
  }
}

void WalkedRows::end_change(WalkedRow& row) {
  NDB_CHECK(row.index.has_value());
  if (!row.image.empty()) places_[row.rules->name_of(row.image)] = nullptr;
  if (!row.next.empty()) places_[row.rules->name_of(row.next)] = &row;
  row.image = row.next;
  row.index.reset();
}

std::vector<WalkedRow*> WalkedRows::changed_with(const Reference& ref, KeyValues::Of side, const RowName& target) {
  const bool are_children = side == KeyValues::Of::child;
  const std::vector<Version>& versions = versions_[are_children ? ref.child : ref.parent];
  Lookup& lookup = lookups_[{ref.key, side}];
  for (; lookup.versions < versions.size(); lookup.versions++) {
    const auto& [row, image] = versions[lookup.versions];
    const store::RowShape& shape = row->rules->shape;
    const auto name = are_children ? ref.parent_of(shape, image) : ref.target(shape, image, ref.parent_columns);
    if (name) lookup.rows[*name].push_back(row);
  }
  const auto found = lookup.rows.find(target);
  return found == lookup.rows.end() ? std::vector<WalkedRow*>() : found->second;
}

}  // namespace ndb::client
