#include "schema/stored_names.h"

#include "base/text.h"
#include "schema/key_order.h"
#include "schema/mariadb_dialect.h"

namespace ndb::schema {
namespace {

void restore_name(const std::string& from, const std::string& to, meta::Table* t) {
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
  for (const meta::UniqueIndex& key : keys_of(old)) {
    const std::string shown = shown_name(old, key);
    const meta::OrderedIndex* order = key_order(old, key);
    restore_name(shown, key.name, target);
    restore_name(internal_order_name(shown), order != nullptr ? order->name : internal_order_name(key.name), target);
  }
  for (const meta::OrderedIndex& index : old.ordered) restore_name(shown_name(index), index.name, target);
}

}  // namespace ndb::schema
