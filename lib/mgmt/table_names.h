// How reports about clients name tables, and to whom they show keys.
#pragma once
#include <functional>

#include "meta/catalog.h"
#include "meta/names.h"
#include "schema/mariadb_dialect.h"

namespace ndb::mgmt {

using MayRead = std::function<bool(const meta::Table&)>;

// The table itself, or the one that a hidden table serves. Null: it is dropped.
inline const meta::Table* users_table(const meta::Catalog& c, TableId id) {
  const meta::Table* t = c.table(id);
  while (t != nullptr && t->owner != 0) t = c.table(t->owner);
  return t;
}

inline std::string users_table_name(const meta::Catalog& c, TableId id) {
  const meta::Table* t = users_table(c, id);
  return t == nullptr ? "" : meta::full_name(*t);
}

inline std::string key_if_readable(const meta::Catalog& c, TableId id, const std::string& key,
                                   const MayRead& may_read) {
  const meta::Table* t = users_table(c, id);
  return t != nullptr && may_read(*t) ? key : "";
}

// "ALTER TABLE `shop`.`orders` <action> (`a`, `b`)"
std::string alter_statement(const meta::Table& t, std::string_view action, const std::vector<std::uint16_t>& columns);

}  // namespace ndb::mgmt
