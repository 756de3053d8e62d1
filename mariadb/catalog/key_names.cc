#include "key_names.h"

#include "schema/key_order.h"

namespace ndb::mariadb {
namespace {

void rename_index(const std::string& from, const std::string& to, meta::Table* t) {
  const auto name_of_index = [&](const std::string& name) -> std::string* {
    for (meta::UniqueIndex& u : t->unique) {
      if (same_name(u.name, name)) return &u.name;
    }
    for (meta::OrderedIndex& i : t->ordered) {
      if (same_name(i.name, name)) return &i.name;
    }
    return nullptr;
  };
  if (std::string* name = name_of_index(from); name != nullptr && name_of_index(to) == nullptr) *name = to;
}

}  // namespace

void keep_stored_names(const meta::Table& old, meta::Table* target) {
  for (const meta::UniqueIndex& key : schema::keys_of(old)) {
    const std::string shown = shown_name(old, key);
    const meta::OrderedIndex* order = schema::key_order(old, key);
    rename_index(shown, key.name, target);
    rename_index(schema::internal_order_name(shown),
                 order != nullptr ? order->name : schema::internal_order_name(key.name), target);
  }
  for (const meta::OrderedIndex& index : old.ordered) rename_index(shown_name(index), index.name, target);
}

}  // namespace ndb::mariadb
