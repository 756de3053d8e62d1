#include "key_names.h"

#include "base/hash.h"
#include "schema/key_order.h"

namespace ndb::mariadb {
namespace {

// Images of tables hold the substitutes, so these must never change.
std::string acceptable_name(const std::string& name) {
  constexpr std::size_t kKeptCharacters = 55;
  const auto start = [&](std::size_t characters) {
    return name.substr(0, Well_formed_prefix(system_charset_info, name.data(), name.size(), characters).length());
  };
  if (start(NAME_CHAR_LEN) == name && !same_name(name, schema::kPrimaryKey)) return name;
  return fmt::format("{}_{:08x}", start(kKeptCharacters), static_cast<std::uint32_t>(block_hash(name)));
}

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

std::string shown_name(const meta::OrderedIndex& index) { return acceptable_name(index.name); }

std::string shown_name(const meta::Table& t, const meta::UniqueIndex& key) {
  const auto is_nullable = [&](std::uint16_t column) { return t.columns[column].nullable; };
  const bool may_be_primary = t.hidden_key() >= 0 ? std::ranges::none_of(key.columns, is_nullable) : key.table == 0;
  return key.name == schema::kPrimaryKey && may_be_primary ? key.name : acceptable_name(key.name);
}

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
