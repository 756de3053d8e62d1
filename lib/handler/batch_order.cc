#include "handler/batch_order.h"

#include "base/text.h"
#include "client/constraints/unique_key.h"
#include "meta/joined_columns.h"

namespace ndb::handler {
namespace {

using Identities = std::vector<std::string>;

Identities primary_key_of(const client::Table& table, Bytes image) {
  store::KeyBuffer buffer;
  return {table.shape().identity(table.shape().key_of(image, buffer))};
}

Identities all_keys_of(const client::Table& table, Bytes image) {
  Identities keys = primary_key_of(table, image);
  keys.front() += '\0';
  for (std::size_t i = 0; i < table.unique().size(); i++) {
    if (const auto key = unique_key(table, i, image))
      keys.push_back(table.unique()[i].shape().identity(*key) + static_cast<char>(i + 1));
  }
  return keys;
}

// In the same table. Values that make no key cannot be those of another row.
Identities parents_of(const client::Table& table, Bytes image) {
  Identities parents;
  for (const meta::ForeignKey& key : table.definition().foreign) {
    if (!same_name(key.parent, table.name())) continue;
    std::vector<store::Value> values(key.columns.size());
    std::ranges::transform(key.columns, values.begin(), [&](std::uint16_t c) { return table.shape().get(image, c); });
    if (values.size() != table.definition().primary_key.size() || std::ranges::any_of(values, &store::Value::is_null))
      continue;
    if (Writer parent; table.shape().encode_key(values, parent) == Error::ok)
      parents.push_back(table.shape().identity(parent.view()));
  }
  return parents;
}

}  // namespace

bool BatchOrder::can_follow(const meta::Table& table) {
  return std::ranges::all_of(table.foreign, [&](const meta::ForeignKey& key) {
    if (!same_name(key.parent, table.name)) return true;
    return key.parent_columns == table.names(table.primary_key) && !is_numbered(table, key);
  });
}

bool BatchOrder::admits(const Write& write, Bytes before) const {
  const bool changes_table = last_table_ != nullptr && last_table_ != write.table;
  if (changes_table && (has_ordered_ || write.is_ordered())) return false;
  if (!write.is_ordered() && write.operation == Write::Operation::update) return true;  // it changes no key
  const auto has = [&](const KeyNumbers& set, auto keys_of, Bytes image) {
    return set.size() != 0 && !image.empty() &&
           std::ranges::any_of(keys_of(write.table->rows(), image),
                               [&](Bytes key) { return set.find(key) != KeyNumbers::kNone; });
  };
  if (has(claimed_, all_keys_of, before) || has(vacated_, all_keys_of, write.image)) return false;
  if (write.image.empty()) return !has(named_, primary_key_of, before) && !has(removed_, parents_of, before);
  return !before.empty() || !has(named_, primary_key_of, write.image);
}

void BatchOrder::add(const Write& write, Bytes before) {
  const auto add_to = [&](KeyNumbers& set, auto keys_of, Bytes image) {
    for (const std::string& key : keys_of(write.table->rows(), image)) set.add(key);
  };
  last_table_ = write.table;
  has_ordered_ = has_ordered_ || write.is_ordered();
  if (write.operation == Write::Operation::remove) {
    if (write.is_ordered()) add_to(removed_, primary_key_of, before);
    return;
  }
  add_to(named_, parents_of, write.image);
  if (write.is_ordered()) add_to(claimed_, all_keys_of, write.image);
  if (write.kind == WriteKind::cascading) add_to(vacated_, all_keys_of, before);
}

void BatchOrder::clear() {
  last_table_ = nullptr;
  has_ordered_ = false;
  for (KeyNumbers* set : {&claimed_, &vacated_, &named_, &removed_}) {
    if (set->size() != 0) *set = {};
  }
}

}  // namespace ndb::handler
